// SPDX-License-Identifier: Apache-2.0

import { expect, onTestFinished } from "vitest";
import { type ClusterOptions, TestCluster } from "../../support/harness/cluster.ts";
import { readMetric } from "../../support/harness/metrics.ts";
import type { ServerCommand } from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { MemberCalls } from "../conformance/subjects/store.ts";
import { faultyServer, ownServer } from "./members.ts";

/** More sequential puts than a leader sends without an acknowledgement. */
export const BEYOND_WINDOW = 600;

export function withEarlyApply(command: ServerCommand): ServerCommand {
  return { ...command, words: [...command.words, "--early-apply"] };
}

export const EARLY = withEarlyApply(ownServer());

/** A cluster whose first member has the flag and a WAL that can stall. `calls` uses only that member. */
export async function earlyApplyCluster(
  leader: number,
  options: ClusterOptions = {},
  others = [EARLY, EARLY],
) {
  const commands = [withEarlyApply(faultyServer("stall:.wal")), ...others];
  const cluster = await TestCluster.start(commands, tempDir(), options);
  onTestFinished(() => cluster.dispose());
  await cluster.lead(leader);
  const server = cluster.member(0).process;
  if (server === undefined) throw new Error("the first member does not run");
  const calls = new MemberCalls(server.endpoint);
  onTestFinished(() => calls.client.close());
  const toggle = (line: string): Promise<void> => {
    process.kill(server.pid, "SIGUSR2");
    return server.logged(line);
  };
  const statusOf = async (path: string) => (await fetch(`${server.url}${path}`)).status;
  return {
    cluster,
    server,
    calls,
    statusOf,
    stall: () => toggle("the disk stands still"),
    recover: () => toggle("the disk goes on"),
    metric: (name: string) => readMetric(server.url, name),
    /** Without the flag, the member would be silent from then on. */
    untilReported: async () => {
      await expect.poll(() => statusOf("/readyz")).toBe(503);
    },
    /** Writes the key `k` this many times, one after another. */
    puts: async (count: number) => {
      for (let number = 1; number <= count; number++) await calls.put("k", `${number}`);
    },
  };
}
