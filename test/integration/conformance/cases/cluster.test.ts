// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
// The answers of each member in a healthy cluster of three.

import { beforeEach, expect, test } from "vitest";
import {
  ClusterService,
  LeaseService,
  MaintenanceService,
} from "../../../../src/api/gen/etcdserverpb.ts";
import { sharedCluster } from "../subjects/cluster.ts";
import { grant, timeToLive, withKeepAlive } from "../subjects/leases.ts";
import { expectRefusal, refusal, refused } from "../subjects/refusal.ts";
import { everything, op } from "../subjects/requests.ts";
import { describeCases } from "../subjects/subject.ts";

const positions = [0, 1, 2] as const;

describeCases("three members", () => {
  const shared = sharedCluster(3);

  beforeEach(async () => {
    await shared().at(0).del("\0", everything);
  });

  /** The position of a member that is not the leader. */
  const follower = async (): Promise<number> => ((await shared().cluster.leader()) + 1) % 3;

  test("S-006 answers name one cluster and the member that gave them", async () => {
    const { at, cluster } = shared();
    const headers = await Promise.all(
      positions.map(async (one) => (await at(one).range("a")).header),
    );
    expect(new Set(headers.map((header) => header?.clusterId)).size).toBe(1);
    const ids = await Promise.all(positions.map((one) => cluster.id(one)));
    expect(headers.map((header) => header?.memberId)).toEqual(ids);
    expect(new Set(ids).size).toBe(3);
  });

  test("S-137 a follower serves a reading txn by read index", async () => {
    const { at, cluster } = shared();
    await at(0).put("a", "1");
    const reader = await follower();
    await at(reader).range("a");
    const before = await cluster.status(reader);
    const answer = await at(reader).txn({ success: [op.range("a")] });
    expect(answer.responses[0]?.responseRange?.count).toBe(1);
    expect((await cluster.status(reader)).raftIndex).toBe(before.raftIndex);
  });

  test("S-152 a follower's compaction reaches every member", async () => {
    const { at } = shared();
    const [first = 0] = await at(0).putAll("a", "b", "c");
    await at(await follower()).compact(first + 1);
    for (const one of positions) {
      // A linearizable read waits until the member has applied the compaction.
      await at(one).range("a");
      await expectRefusal(at(one).range("a", { revision: first }), refused.compacted);
    }
  });

  test("S-232 a follower forwards a renewal to the leader", async () => {
    const { at } = shared();
    const { ID } = await grant(at(0), 60);
    const renewed = await withKeepAlive(at(await follower()), (stream) => stream.renew(ID));
    expect(renewed).toMatchObject({ ID, TTL: 60 });
    await at(0).client.unary(LeaseService.leaseRevoke, { ID });
  });

  test("S-224 a new leader extends every lease", async () => {
    const { at, cluster } = shared();
    const { ID } = await grant(at(0), 10);
    await cluster.until("a lease of less than 9 s", async () => {
      return (await timeToLive(at(0), ID)).TTL < 9 || undefined;
    });
    await cluster.lead(await follower());
    expect((await timeToLive(at(0), ID)).TTL).toBeGreaterThanOrEqual(9);
    await at(0).client.unary(LeaseService.leaseRevoke, { ID });
  });

  test("S-349 the list has all members by their IDs", async () => {
    const { at, cluster } = shared();
    const { members } = await at(1).client.unary(ClusterService.memberList, {});
    const ids = members.map(({ ID }) => ID);
    expect(ids).toEqual(ids.toSorted((a, b) => (a < b ? -1 : 1)));
    const known = members.map(({ name, clientURLs, isLearner }) => ({
      name,
      clientURLs,
      isLearner,
    }));
    const started = cluster.members.map(({ name, ports }) => ({
      name,
      clientURLs: [`http://127.0.0.1:${ports.client}`],
      isLearner: false,
    }));
    expect(known.toSorted((a, b) => (a.name < b.name ? -1 : 1))).toEqual(started);
  });

  test("S-386 a confirmed put is seen through every member", async () => {
    const { at } = shared();
    for (const writer of positions) {
      await at(writer).put("a", `${writer}`);
      const seen = await Promise.all(positions.map((one) => at(one).get("a")));
      expect(seen.map((pair) => pair?.value)).toEqual(positions.map(() => `${writer}`));
    }
  });

  test("S-400 each member has its ID, and all name one leader", async () => {
    const { cluster } = shared();
    await cluster.leader();
    const all = await Promise.all(positions.map((one) => cluster.status(one)));
    const ids = all.map(({ header }) => header?.memberId ?? 0n);
    expect(new Set(ids).size).toBe(3);
    expect(new Set(all.map(({ leader }) => leader)).size).toBe(1);
    expect(ids).toContain(all[0]?.leader);
  });

  test("S-411 compactions at a tombstone leave equal hashes", async () => {
    const { at } = shared();
    const [, deleted = 0] = [await at(0).put("a"), (await at(0).del("a")).header?.revision];
    await at(0).putAll("b", "c");
    await at(0).compact(deleted, true);
    for (const again of [false, true]) {
      if (again) await at(0).compact(deleted + 1, true);
      const last = await at(0).revision();
      for (let revision = deleted + 2; revision <= last; revision++) {
        const hashes = await Promise.all(
          positions.map(async (one) => {
            await at(one).range("a");
            return (await at(one).client.unary(MaintenanceService.hashKV, { revision })).hash;
          }),
        );
        expect(new Set(hashes).size).toBe(1);
      }
    }
  });

  test("S-421 a defragmentation is that of one member", async () => {
    const { at, cluster } = shared();
    const value = new Uint8Array(256 * 1024);
    for (let count = 0; count < 20; count++) await at(0).put(`big/${count}`, value);
    await at(0).del("\0", everything);
    await at(0).compact(await at(0).revision(), true);
    await cluster.sameHash();
    await at(0).client.unary(MaintenanceService.defragment, {}, { deadlineMs: 60_000 });
    const sizes = await Promise.all(
      positions.map(async (one) => (await cluster.status(one)).dbSize),
    );
    expect(sizes[0]).toBeLessThan(value.length * 10);
    expect(Math.min(...sizes.slice(1))).toBeGreaterThan(value.length * 10);
  });

  test("S-422 a leader hands over to a voter", async () => {
    const { at, cluster } = shared();
    const leader = await cluster.leader();
    const targetID = await cluster.id((leader + 1) % 3);
    await at(leader).client.unary(MaintenanceService.moveLeader, { targetID });
    expect((await cluster.status(leader)).leader).toBe(targetID);
    expect(await cluster.leader()).toBe((leader + 1) % 3);
  });

  test("S-423 only the leader hands over", async () => {
    const { at, cluster } = shared();
    const targetID = await cluster.id(0);
    const call = at(await follower()).client.unary(MaintenanceService.moveLeader, { targetID });
    await expectRefusal(call, refusal("FAILED_PRECONDITION", "etcdserver: not leader"));
  });
});
