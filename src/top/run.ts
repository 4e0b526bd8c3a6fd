// SPDX-License-Identifier: Apache-2.0

import { X509Certificate } from "node:crypto";
import { type ClientOptions, grpcTransport } from "../client/index.ts";
import type { Power } from "./changes.ts";
import { clusterJson } from "./cluster/cluster-json.ts";
import { memberRows } from "./cluster/cluster-screen.ts";
import { ClusterState } from "./cluster/cluster-state.ts";
import { problemsOf } from "./cluster/member-advice.ts";
import { Poll } from "./cluster/poll.ts";
import { verdictOf } from "./cluster/verdict.ts";
import { titleRow } from "./frame.ts";
import { plain } from "./row.ts";
import type { Screen } from "./screen.ts";
import { furtherScreens } from "./screens.ts";
import { type Banner, Top } from "./top.ts";

export type { Banner };

const COLUMNS = 80;

export interface TopSettings {
  readonly client: ClientOptions;
  /** Whether there is an interactive terminal; otherwise the state is printed once, as text. */
  readonly isInteractive: boolean;
  /** Whether the state that is printed once is JSON. */
  readonly isJson?: boolean;
  /** Whether keys may change the cluster, after confirmation. */
  readonly allowsChanges: boolean;
  readonly hasMouse: boolean;
  readonly out: (text: string) => void;
  /** Gets the advice that follows the text of a state that is printed once. */
  readonly error?: (text: string) => void;
  readonly banner?: Banner;
  /** Kills or starts a member that `etcdx dev` runs. */
  readonly power?: Power;
}

/** Shows the cluster's state, and returns the exit code: when printed once, 0 if it is healthy. */
export async function runTop({
  client,
  isInteractive,
  isJson = false,
  allowsChanges,
  hasMouse,
  out,
  error,
  banner,
  power,
}: TopSettings): Promise<number> {
  const state = new ClusterState(Date.now());
  const poll = new Poll(state, { dialer: grpcTransport(), ...client });
  try {
    if (!isInteractive) {
      await poll.round({ isPatient: true });
      out(isJson ? clusterJson(state) : clusterText(state));
      for (const { member, advice, command } of isJson ? [] : problemsOf(state))
        error?.(`${member ? `${member.name}: ` : ""}${advice}\n  ${command}\n`);
      return verdictOf(state).word === "WELL" ? 0 : 1;
    }
    const access = {
      call: poll.call,
      members: () => poll.members(),
      connect: poll.connect,
      username: userOf(client),
    };
    const screens = (changed: () => void): Screen[] => furtherScreens({ ...access, changed });
    const top = new Top({
      state,
      screens,
      allowsChanges,
      round: () => poll.round(),
      clientOf: (id) => poll.clientOf(id),
      ...(power && { power }),
      ...(banner && { banner }),
    });
    const { runInteractive } = await import("./terminal/interactive.ts");
    return await runInteractive(top, hasMouse);
  } finally {
    poll.close();
  }
}

function clusterText(state: ClusterState): string {
  const table =
    state.members.length === 0 ? [] : memberRows(state, COLUMNS, Date.now(), { isOnce: true });
  const rows = [titleRow(state, "", COLUMNS, true), ...table];
  return rows.map((spans) => `${plain(spans).trimEnd()}\n`).join("");
}

/** As the server decides: a login counts first, then the certificate's common name. */
function userOf({ login, tls }: ClientOptions): string | undefined {
  if (login !== undefined) return "username" in login ? login.username : undefined;
  if (tls?.certificate === undefined) return undefined;
  return [new X509Certificate(tls.certificate).toLegacyObject().subject?.CN].flat().at(-1);
}
