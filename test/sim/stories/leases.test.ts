// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { expect, test } from "vitest";
import { LeaseCheckpointRequest, LeaseRevokeRequest } from "../../../src/api/gen/etcdserverpb.ts";
import { ClusterVersionSetRequest } from "../../../src/api/gen/membershippb.ts";
import { EXPIRY_INTERVAL_MS } from "../../../src/core/lease/index.ts";
import { EXPIRED_PER_INTERVAL_MAX } from "../../../src/core/lease/lessor.ts";
import { REVOKES_IN_FLIGHT_MAX } from "../../../src/core/lease/revocations.ts";
import { MessageType } from "../../../src/core/raft/index.ts";
import { lateRenewal, renews } from "../late-renewal.ts";
import { lateRevoke } from "../late-revoke.ts";
import { story, valueAt } from "../story.ts";

const TTL_SECONDS = 10;
/** After this time the store is on the disk, too. */
const COMMITTED_MS = 3000;
/** After a stall of this length, a leader withholds its heartbeats, but still leads. */
const SILENT_MS = 2500;

test.each([0, COMMITTED_MS])(
  "a lease runs anew for its whole time after a crash, %i ms after its last change",
  (waitMs) =>
    story(1, async (cluster) => {
      await cluster.grant(1n, TTL_SECONDS);
      await cluster.grant(2n, TTL_SECONDS);
      const alone = await cluster.leader();
      for (const key of ["a", "moved"]) cluster.write(alone, key, "1", 1n);
      cluster.write(alone, "moved", "2", 2n);
      await cluster.run(waitMs);
      await cluster.put("free", "1");
      const revoke = LeaseRevokeRequest.encode({ ID: 2n });
      cluster.world.leases.unwanted(2n);
      const revoked = cluster.propose(alone, "leaseRevoke", revoke);
      await cluster.until(() => revoked.outcome !== undefined, "a lease is revoked");
      cluster.stop(alone);
      cluster.start(alone);
      await cluster.run(TTL_SECONDS * 1000);
      expect(["a", "moved", "free"].map((key) => valueAt(alone, key))).toEqual(["1", null, "1"]);
      await cluster.run(3000);
      expect(["a", "moved", "free"].map((key) => valueAt(alone, key))).toEqual([null, null, "1"]);
    }),
);

test("a lease with a checkpoint has only what was left of it after a crash", () =>
  story(1, async (cluster) => {
    const alone = await cluster.leader();
    cluster.propose(alone, "clusterVersionSet", ClusterVersionSetRequest.encode({ ver: "3.7.0" }));
    await cluster.grant(1n, 1000);
    const checkpoints = [{ ID: 1n, remainingTTL: 40 }];
    const request = LeaseCheckpointRequest.encode({ checkpoints });
    const told = cluster.propose(alone, "leaseCheckpoint", request);
    await cluster.until(() => told.outcome !== undefined, "a checkpoint");
    cluster.stop(alone);
    cluster.start(alone);
    await cluster.leader();
    expect(alone.member?.leases.get(1n)).toMatchObject({ ttl: 1000, remainingTtl: 40 });
  }));

test("thousands of leases that expire together leave puts being answered", () =>
  story(1, async (cluster) => {
    const alone = await cluster.leader();
    const count = 6 * EXPIRED_PER_INTERVAL_MAX;
    for (let id = 1; id <= count; id++) await cluster.grant(BigInt(id), TTL_SECONDS);
    const { replica, leases } = alone.member ?? {};
    if (replica === undefined || leases === undefined) throw new Error("the member has ended");
    await cluster.until(() => leases.size < count, "the first one ends");
    const { schedule } = cluster.world;
    const startMs = schedule.nowMs;
    let most = 0;
    while (leases.size > 0) {
      const put = cluster.write(alone, "client", "1");
      await cluster.until(() => {
        most = Math.max(most, replica.pendingProposals);
        return put.outcome !== undefined;
      }, "a put");
      await cluster.run(EXPIRY_INTERVAL_MS / 10);
    }
    expect(most).toBeLessThanOrEqual(REVOKES_IN_FLIGHT_MAX + 1);
    const intervals = count / EXPIRED_PER_INTERVAL_MAX - 1;
    expect(schedule.nowMs - startMs).toBeGreaterThanOrEqual(intervals * EXPIRY_INTERVAL_MS);
  }));

test("a former leader does not forward the revoke of an expired lease", lateRevoke);

test("a former leader does not renew a lease for a member of a later term", lateRenewal);

test("a leader does not renew a lease whose revoke a follower has committed by itself", () =>
  story(
    3,
    async (cluster) => {
      const [leader, follower] = [await cluster.leader(), await cluster.follower()];
      await cluster.grant(1n, TTL_SECONDS);
      await cluster.put("a", "1");
      await cluster.run(300);
      let isDropping = true;
      cluster.keep(({ type }) => isDropping && type === MessageType.MsgAppResp);
      cluster.world.leases.unwanted(1n);
      const revoke = cluster.propose(
        follower,
        "leaseRevoke",
        LeaseRevokeRequest.encode({ ID: 1n }),
      );
      await cluster.until(() => revoke.outcome !== undefined, "a lease is revoked");
      expect(await renews(cluster, follower, leader)).toBe(false);
      isDropping = false;
    },
    { followerCommitChance: 100 },
  ));

test("a forwarded renewal needs no heartbeat, unless the leader withholds them in a stall", () =>
  story(3, async (cluster) => {
    const [leader, follower] = [await cluster.leader(), await cluster.follower()];
    await cluster.grant(1n, 60);
    await cluster.run(300);
    const { MsgHeartbeatResp, MsgTimeoutNow, MsgPreVote, MsgVote } = MessageType;
    let dropped: number[] = [MsgHeartbeatResp];
    cluster.keep(({ type }) => dropped.includes(type));
    expect(await renews(cluster, follower, leader)).toBe(true);
    dropped = [MsgTimeoutNow, MsgPreVote, MsgVote];
    leader.stallMs = 8000;
    leader.stallEndMs = cluster.world.schedule.nowMs + leader.stallMs;
    cluster.write(leader, "a", "1");
    await cluster.run(SILENT_MS);
    expect(await renews(cluster, follower, leader)).toBe(false);
    dropped = [];
    await cluster.run(leader.stallMs);
  }));

test("a leader that was paused does not end a lease that another one has renewed", () =>
  story(3, async (cluster) => {
    const old = await cluster.leader();
    await cluster.grant(1n, TTL_SECONDS);
    old.isPaused = true;
    await cluster.run(5000);
    const next = cluster.machines.find(
      (machine) => machine.log.leadsTerm !== undefined && machine !== old,
    );
    const renewals: number[] = [];
    for (let seconds = 0; seconds < 2 * TTL_SECONDS; seconds += 5) {
      next?.member?.renewLease(
        1n,
        (ttl) => renewals.push(ttl),
        () => {},
      );
      await cluster.run(5000);
    }
    cluster.world.resume(old);
    await cluster.run(2000);
    expect(renewals).toEqual([10, 10, 10, 10]);
    expect(next?.member?.leases.has(1n)).toBe(true);
  }));
