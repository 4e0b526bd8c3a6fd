// SPDX-License-Identifier: Apache-2.0

import { join } from "node:path";
import { onTestFinished } from "vitest";
import type { LogFields } from "../../../src/base/contracts/logger.ts";
import { startEtcd } from "../../../src/library/embed.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

const LOCAL = "http://127.0.0.1:0";

export interface LoggedLine {
  readonly message: string;
  readonly fields: LogFields;
}

/** A member in the process of the test, stopped when the test has finished. */
export interface StartedMember {
  readonly dataDir: string;
  readonly clientUrl: string;
  readonly peerUrl: string;
  readonly lines: readonly LoggedLine[];
  readonly client: GrpcClient;
  stop(): Promise<void>;
}

/** Starts a member with these flags; by default on free ports and in a new directory. */
export async function startMember(...flags: readonly string[]): Promise<StartedMember> {
  const lines: LoggedLine[] = [];
  const log = (_: string, __: string, message: string, fields: LogFields = {}): void =>
    void lines.push({ message, fields });
  const dataDir = join(tempDir(), "data");
  const places = ["listen-client-urls", "advertise-client-urls", "listen-peer-urls"];
  const given = [...places.map((name) => `--${name}=${LOCAL}`), `--data-dir=${dataDir}`, ...flags];
  const etcd = await startEtcd(given, { logger: { enabled: () => true, log } });
  const [clientUrl = "", peerUrl = ""] = [etcd.clientUrls[0], etcd.peerUrls[0]];
  const client = new GrpcClient(clientUrl.replace(/^\w+:\/\//, ""));
  let stopped: Promise<void> | undefined;
  const stop = (): Promise<void> => {
    client.close();
    stopped ??= etcd.stop();
    return stopped;
  };
  onTestFinished(stop);
  return { dataDir, clientUrl, peerUrl, lines, client, stop };
}
