// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { expect, test } from "vitest";
import { DeleteRangeRequest, LeaseRevokeRequest } from "../../../src/api/gen/etcdserverpb.ts";
import type { Machine } from "../machine.ts";
import { Cluster, story, valueAt } from "../story.ts";

/** Deleting them takes about 20 ms each. */
const KEYS = 200;
const DELETE = DeleteRangeRequest.encode({ key: Buffer.from("k"), rangeEnd: Buffer.from("l") });

async function beginDelete(cluster: Cluster, at?: Machine): Promise<Machine> {
  const leader = await cluster.leader();
  const puts = Array.from({ length: KEYS }, (_, key) => cluster.write(leader, `k${key}`, "1"));
  await cluster.until(() => puts.every(({ outcome }) => outcome?.kind === "put"), "puts");
  cluster.propose(leader, "deleteRange", DELETE);
  await cluster.until(() => (at ?? leader).member?.store.hasPartialWrite === true, "a delete");
  return leader;
}

function renew(machine: Machine, id: bigint): { ttl?: number } {
  const renewal: { ttl?: number } = {};
  const renewed = (ttl: number): void => {
    renewal.ttl = ttl;
  };
  machine.member?.renewLease(id, renewed, () => {});
  return renewal;
}

test("during a long delete, the leader stays, reads see the old keys, and leases are renewed", () =>
  story(3, async (cluster) => {
    await cluster.grant(1n, 30);
    await cluster.grant(2n, 30);
    const leader = await beginDelete(cluster);
    const term = leader.log.leadsTerm;
    cluster.world.leases.unwanted(2n);
    cluster.propose(leader, "leaseRevoke", LeaseRevokeRequest.encode({ ID: 2n }));
    await cluster.run(1500);
    const [kept, revoked] = [renew(leader, 1n), renew(leader, 2n)];
    const read = cluster.read(leader, "k0");
    await cluster.run(300);
    expect(leader.member?.store.hasPartialWrite).toBe(true);
    expect(valueAt(leader, "k0")).toBe("1");
    // The revoke is committed, so neither its lease nor a linearizable read can be served yet.
    expect([kept.ttl, revoked.ttl, read.value]).toEqual([30, undefined, undefined]);
    await cluster.until(() => leader.member?.store.hasPartialWrite === false, "its end");
    await cluster.run(100);
    expect([revoked.ttl, read.value, leader.log.leadsTerm]).toEqual([0, null, term]);
  }));

test("a member that crashes in a long delete replays it whole", () =>
  story(1, async (cluster) => {
    const alone = await beginDelete(cluster);
    // Longer than the commit interval.
    await cluster.run(2000);
    expect(alone.member?.store.hasPartialWrite).toBe(true);
    cluster.stop(alone);
    cluster.start(alone);
    await cluster.leader();
    expect(alone.member?.store).toMatchObject({ keyCount: 0, currentRevision: KEYS + 2 });
  }));

test("a follower that is busy with a long entry holds few later ones, and catches up", async () => {
  const cluster = new Cluster(3, { logBytes: 2000 });
  cluster.start();
  const follower = await cluster.follower();
  const leader = await beginDelete(cluster, follower);
  const { log } = follower;
  const before = log.lastIndex;
  for (let at = 0; at < 40; at++) {
    cluster.write(leader, `later${at}`, "v".repeat(500));
    await cluster.run(20);
  }
  expect(follower.member?.store.hasPartialWrite).toBe(true);
  expect(log.lastIndex - before).toBeLessThan(10);
  await cluster.until(() => valueAt(follower, "later39") !== null, "the last write");
  await cluster.end();
});
