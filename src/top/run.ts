// SPDX-License-Identifier: Apache-2.0

import { X509Certificate } from "node:crypto";
import { inContext } from "../cli/contexts/suggested-commands.ts";
import { type ClientOptions, grpcTransport } from "../client/index.ts";
import { ClusterState, Poll } from "../doctor/facts/index.ts";
import type { Access } from "./access.ts";
import type { Power } from "./actions.ts";
import { ChangesScreen } from "./changes/changes-screen.ts";
import type { HistorySettings } from "./changes/history-access.ts";
import { clusterJson } from "./cluster/cluster-json.ts";
import { memberRows } from "./cluster/cluster-screen.ts";
import { problemsOf } from "./cluster/member-advice.ts";
import { statusLine } from "./cluster/status-line.ts";
import { titleRow } from "./frame.ts";
import { KeysScreen } from "./keys/keys-screen.ts";
import { LeasesScreen } from "./leases-screen.ts";
import { LoadScreen } from "./load/load-screen.ts";
import { plain } from "./row.ts";
import type { Screen } from "./screen.ts";
import { escapeForTerminal } from "./text.ts";
import { type Banner, Top } from "./top.ts";
import { UsersScreen } from "./users-screen.ts";
import { WatchScreen } from "./watch-screen.ts";

export type { Banner };

const COLUMNS = 80;
/** `top` compares the members' hashes automatically, so that must cost them little. */
const HASH_LIMITS = { bytesMax: 256 * 1024 * 1024, waitMs: 10_000 };

export interface TopSettings {
  readonly client: ClientOptions;
  /** Whether there is an interactive terminal; otherwise the state is printed once, as text. */
  readonly isInteractive: boolean;
  /** Prints the state once as JSON or YAML, instead of text. */
  readonly dataText?: ((data: object) => string) | undefined;
  /** The name of the context that the connection comes from. */
  readonly context?: string | undefined;
  readonly metricsEndpoints?: readonly string[];
  /** Whether keys may change the cluster, after confirmation. */
  readonly allowsChanges: boolean;
  readonly hasMouse: boolean;
  readonly out: (text: string) => void;
  /** Gets the advice that follows the text of a state that is printed once. */
  readonly error?: (text: string) => void;
  readonly banner?: Banner;
  /** Kills or starts a member that `etcdx dev` runs. */
  readonly power?: Power;
  /** For the screen Changes. */
  readonly history: HistorySettings;
}

/** Shows the cluster's state, and returns the exit code: when printed once, 0 if it is healthy. */
export async function runTop({
  client,
  isInteractive,
  dataText,
  context,
  metricsEndpoints = [],
  allowsChanges,
  hasMouse,
  out,
  error,
  banner,
  power,
  history,
}: TopSettings): Promise<number> {
  const state = new ClusterState(Date.now());
  const poll = new Poll(
    state,
    { dialer: grpcTransport(), ...client },
    { metricsEndpoints, hashLimits: HASH_LIMITS },
  );
  try {
    if (!isInteractive) {
      await poll.round({ isPatient: true });
      out(dataText ? dataText(clusterJson(state)) : clusterText(state, context));
      for (const { member, advice, command, remedy } of dataText ? [] : problemsOf(state)) {
        const next = remedy ? `${remedy.text}\n  ${remedy.command}\n` : "";
        const commands = inContext(`  ${command}\n${next}`, context);
        error?.(`${member ? `${member.name}: ` : ""}${advice}\n${commands}`);
      }
      return statusLine(state).word === "HEALTHY" ? 0 : 1;
    }
    const access = {
      call: poll.call,
      members: () => poll.members(),
      connect: poll.connect,
      username: userOf(client),
      context,
    };
    let shown: Screen[] = [];
    const screens = (changed: () => void): Screen[] => {
      shown = furtherScreens({ ...access, changed }, history);
      return shown;
    };
    const top = new Top({
      state,
      screens,
      allowsChanges,
      context,
      round: () => poll.round(),
      clientOf: (id) => poll.clientOf(id),
      ...(power && { power }),
      ...(banner && { banner }),
    });
    const { runInteractive } = await import("./terminal/interactive.ts");
    const code = await runInteractive(top, hasMouse);
    // An undo is never cut short, and the command that takes it back stays in the terminal.
    const results = await shown.find((screen) => screen instanceof ChangesScreen)?.results();
    for (const line of results ?? []) out(`${escapeForTerminal(line)}\n`);
    return code;
  } finally {
    poll.close();
  }
}

function clusterText(state: ClusterState, context: string | undefined): string {
  const table = state.members.length === 0 ? [] : memberRows(state, COLUMNS, Date.now(), {});
  const rows = [titleRow(state, "", COLUMNS, { context }), ...table];
  return rows.map((spans) => `${plain(spans).trimEnd()}\n`).join("");
}

/** As the server decides: a login counts first, then the certificate's common name. */
function userOf({ login, tls }: ClientOptions): string | undefined {
  if (login !== undefined) return "username" in login ? login.username : undefined;
  if (tls?.certificate === undefined) return undefined;
  return [new X509Certificate(tls.certificate).toLegacyObject().subject?.CN].flat().at(-1);
}

/** The screens after the cluster's, in the order of their numbers. */
export function furtherScreens(access: Access, history: HistorySettings): Screen[] {
  const keys = new KeysScreen(access);
  const watch = new WatchScreen(access, () => keys.place);
  return [
    keys,
    new LeasesScreen(access),
    watch,
    new UsersScreen(access),
    new LoadScreen(access),
    new ChangesScreen(access, history),
  ];
}
