// SPDX-License-Identifier: Apache-2.0

import { mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { KVService } from "../../src/api/gen/etcdserverpb.ts";
import { Client } from "../../src/client/index.ts";
import { TestCluster } from "../../test/support/harness/cluster.ts";
import type { Figure, Scenario } from "./scenario.ts";

const MEMBERS = 3;
const PUT_MS_MAX = 10_000;

/** What a client saw while members went and came back. */
interface Seen {
  readonly longestGapMs: number;
  readonly failed: number;
}

/** Writes with one client, which knows all members, until the work is done and one more is answered. */
async function writeDuring(cluster: TestCluster, work: () => Promise<unknown>): Promise<Seen> {
  const client = new Client({ endpoints: cluster.endpoints, connectTimeoutMs: PUT_MS_MAX });
  const request = { key: Buffer.from("a"), value: Buffer.from("1") };
  const seen = { longestGapMs: 0, failed: 0 };
  let isDone = false;
  let lastMs = performance.now();
  const put = async (): Promise<void> => {
    try {
      await client.call(KVService.put, request, { deadlineMs: Date.now() + PUT_MS_MAX });
      const nowMs = performance.now();
      seen.longestGapMs = Math.max(seen.longestGapMs, nowMs - lastMs);
      lastMs = nowMs;
    } catch {
      seen.failed++;
    }
  };
  try {
    await put();
    const working = work().finally(() => {
      isDone = true;
    });
    while (!isDone) await put();
    await working;
    await put();
    return seen;
  } finally {
    client.close();
  }
}

async function round(cluster: TestCluster): Promise<readonly Figure[]> {
  const figures: Figure[] = [];
  for (const signal of ["SIGKILL", "SIGTERM"] as const) {
    const leader = await cluster.leader();
    const { longestGapMs } = await writeDuring(cluster, async () => {
      await cluster.kill(leader, signal);
      await cluster.leader();
    });
    await cluster.run(leader);
    const row = `${signal} for the leader: longest time without a write`;
    figures.push({ row, value: longestGapMs, unit: "ms", wants: "less" });
  }
  const { longestGapMs, failed } = await writeDuring(cluster, async () => {
    for (let at = 0; at < MEMBERS; at++) {
      await cluster.kill(at, "SIGTERM");
      await cluster.run(at);
    }
  });
  const row = "all members restarted in turn";
  return [
    ...figures,
    { row: `${row}: longest time without a write`, value: longestGapMs, unit: "ms", wants: "less" },
    { row: `${row}: writes that failed`, value: failed, unit: "", wants: "less" },
  ];
}

/** A client of three members, of which the leader ends, or each one in turn. */
export const failovers: Scenario = {
  name: "failovers",
  asked: {},
  open: async (command, { parentDir }) => {
    const directory = mkdtempSync(join(parentDir, "etcdx-failovers-"));
    const commands = Array.from({ length: MEMBERS }, () => command);
    const cluster = await TestCluster.start(commands, directory);
    return {
      round: () => round(cluster),
      dispose: async () => {
        await cluster.dispose();
        rmSync(directory, { recursive: true, force: true });
      },
    };
  },
};
