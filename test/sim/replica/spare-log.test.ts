// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { MessageType } from "../../../src/core/raft/index.ts";
import type { Machine } from "../machine.ts";
import { Cluster, pairs } from "../story.ts";

function entriesInMemory({ member }: Machine): number | undefined {
  return member && member.state.storage.lastIndex() + 1 - member.state.storage.firstIndex();
}

test("members keep only what another lacks, so it catches up from any leader", async () => {
  const cluster = new Cluster(3, { catchupEntries: 200, spareBytes: 0 });
  cluster.start();
  await cluster.puts(pairs(50));
  await cluster.run(1000);
  expect(cluster.machines.map(entriesInMemory)).toEqual([0, 0, 0]);

  const [leader, away] = [await cluster.leader(), await cluster.follower()];
  const next = cluster.machines.find((each) => each !== leader && each !== away) as Machine;
  cluster.stop(away);
  await cluster.puts(pairs(50, "2"));
  await cluster.run(1000);
  expect([leader, next].map(entriesInMemory)).toEqual([50, 50]);

  cluster.stop(leader);
  cluster.start(away);
  expect(await cluster.leader()).toBe(next);
  cluster.start(leader);
  await cluster.run(3000);
  expect(cluster.world.coverage.counts.get("a snapshot was sent") ?? 0).toBe(0);
  // The first entry of a term is empty.
  expect(cluster.machines.map(entriesInMemory)).toEqual([1, 1, 1]);
  await cluster.end();
});

test("the heartbeats of reads carry no report, and do not erase the last one", async () => {
  const cluster = new Cluster(3, { catchupEntries: 200, spareBytes: 0 });
  cluster.start();
  await cluster.puts(pairs(50));
  const leader = await cluster.leader();
  const reports: number[] = [];
  cluster.keep(({ type, index }) => {
    if (type === MessageType.MsgHeartbeat) reports.push(index);
    return false;
  });
  for (let read = 0; read < 100; read++) {
    cluster.read(leader, "many0");
    await cluster.run(5);
  }
  expect(reports.length).toBeGreaterThanOrEqual(200);
  expect(reports.filter((index) => index > 0).length).toBeLessThanOrEqual(2 * 6);
  expect(cluster.machines.map(entriesInMemory)).toEqual([0, 0, 0]);
});
