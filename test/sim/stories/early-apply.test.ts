// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { expect, test } from "vitest";
import { MessageType } from "../../../src/core/raft/index.ts";
import type { Machine } from "../machine.ts";
import { type Cluster, pairs, QUIET, story, valueAt } from "../story.ts";

// Messages keep their order, as on a connection.
const network = { ...QUIET.network, jitterMs: 0 };
const ON = { earlyApplyChance: 100, inflightMessages: 16, sliceMs: 5, network };
const STALL_MS = 20_000;

function hang({ world }: Cluster, machine: Machine, eachMs = STALL_MS): void {
  machine.stallMs = eachMs;
  machine.stallEndMs = world.schedule.nowMs + STALL_MS;
}

/** Writes and reads at the member, one after another. Returns the longest round. */
async function longestMs(cluster: Cluster, machine: Machine, rounds: number): Promise<number> {
  const { schedule } = cluster.world;
  let longest = 0;
  for (let round = 0; round < rounds; round++) {
    const beganMs = schedule.nowMs;
    const put = cluster.write(machine, "k", `${beganMs}`);
    await cluster.until(() => put.outcome?.kind === "put", "a put");
    const read = cluster.read(machine, "k");
    await cluster.until(() => read.value === `${beganMs}`, "a read");
    longest = Math.max(longest, schedule.nowMs - beganMs);
    await cluster.run(30);
  }
  return longest;
}

test.each([
  [3, "follower", 100],
  [3, "leader", 0],
  [3, "leader", 100],
  [5, "leader", 0],
] as const)(
  "of %i members, a stalled %s serves, with a chance of %i for follower commits",
  (size, role, followerCommitChance) =>
    story(
      size,
      async (cluster) => {
        const stalled = await cluster[role]();
        await cluster.run(2000);
        hang(cluster, stalled);
        // This includes the transfer of the leadership, after which no request waits for a heartbeat.
        expect(await longestMs(cluster, stalled, 100)).toBeLessThan(20);
        expect(await cluster.leader()).not.toBe(stalled);
        const { servingState, isUnhealthy } = stalled.member?.replica ?? {};
        expect([servingState, isUnhealthy]).toEqual(["serving", true]);
        stalled.crash("power", STALL_MS);
        await cluster.run(STALL_MS);
      },
      { ...ON, followerCommitChance },
    ),
);

test("a stalled follower gets lost appends again, and no snapshot", () =>
  story(
    3,
    async (cluster) => {
      const stalled = await cluster.follower();
      hang(cluster, stalled);
      let [appends, snapshots] = [0, 0];
      cluster.keep(({ to, type }) => {
        if (type === MessageType.MsgSnap) snapshots++;
        return to === stalled.id && type === MessageType.MsgApp && ++appends % 7 === 0;
      });
      expect(await longestMs(cluster, stalled, 60)).toBeLessThan(250);
      await cluster.run(STALL_MS);
      expect(snapshots).toBe(0);
    },
    ON,
  ));

test("the store of a member whose WAL is always behind is still committed", () =>
  story(
    3,
    async (cluster) => {
      const slow = await cluster.follower();
      hang(cluster, slow, 300);
      for (let round = 0; round < 2; round++) {
        const applied = slow.member?.replica.appliedIndex ?? 0;
        expect(await longestMs(cluster, slow, 90)).toBeLessThan(20);
        expect(slow.member?.backend.durable.consistentIndex).toBeGreaterThan(applied);
      }
    },
    ON,
  ));

test("a deposed leader does not commit its store over the old end of its WAL", () =>
  story(
    3,
    async (cluster) => {
      const old = await cluster.leader();
      await cluster.run(2000);
      cluster.cut(old);
      for (let count = 0; count < 10; count++) cluster.write(old, "lost", "1");
      await cluster.run(100);
      hang(cluster, old);
      await cluster.run(3000);
      await cluster.put("a", "1");
      cluster.heal(old);
      await cluster.run(3000);
      expect(valueAt(old, "a")).toBe("1");
      old.crash("power", 15_000);
      await cluster.run(STALL_MS);
    },
    ON,
  ));

test("a receipt commits nothing", () =>
  story(
    3,
    async (cluster) => {
      const leader = await cluster.leader();
      for (const follower of cluster.others(leader)) hang(cluster, follower);
      const put = cluster.write(leader, "a", "1");
      await cluster.run(5000);
      expect(put.outcome).toBeUndefined();
      await cluster.run(STALL_MS);
    },
    ON,
  ));

test("at its memory limit, a member waits and redirects as without the flag", () =>
  story(
    3,
    async (cluster) => {
      const stalled = await cluster.follower();
      await cluster.run(2000);
      hang(cluster, stalled);
      for (let round = 0; round < 200; round++) {
        await cluster.put("a", `${round}`);
        await cluster.run(30);
      }
      // The limit, and one window of the leader.
      expect(stalled.member?.replica.walBacklog.bytes).toBeLessThan(100_000 + 50_000);
      expect(stalled.member?.replica.servingState).toBe("stalled");
      await cluster.run(STALL_MS);
    },
    { ...ON, logBytes: 400_000 },
  ));

test("a stalled member applies a removal, and forgets it in a power loss", () =>
  story(
    5,
    async (cluster) => {
      const [stalled, removed] = cluster.others(await cluster.leader()) as [Machine, Machine];
      hang(cluster, stalled);
      await cluster.change({ kind: "remove", id: removed.id });
      expect(await longestMs(cluster, stalled, 50)).toBeLessThan(20);
      expect(stalled.member?.replica.confState.voters).toHaveLength(4);
      stalled.crash("power", STALL_MS);
      await cluster.run(25_000);
    },
    ON,
  ));

test.each(["the same", "a new"])(
  "%s leader sends no snapshot to a stalled follower that is behind its log",
  (which) =>
    story(
      3,
      async (cluster) => {
        const [stalled, other] = cluster.others(await cluster.leader()) as [Machine, Machine];
        hang(cluster, stalled);
        await longestMs(cluster, stalled, 40);
        cluster.cut(stalled);
        await cluster.run(2500);
        await cluster.puts(pairs(150));
        if (which === "a new") {
          (await cluster.leader()).member?.replica.transferLeader(other.id);
          await cluster.until(() => other.member?.replica.isReadyLeader === true, "the transfer");
        }
        cluster.heal(stalled);
        await cluster.run(3000);
        expect(cluster.world.coverage.counts.get("a snapshot was sent")).toBeUndefined();
        expect(stalled.member?.replica.servingState).toBe("stalled");
        await cluster.run(STALL_MS);
        expect(stalled.member?.installedSnapshots).toBe(1);
      },
      ON,
    ),
);

test("a clean stop first writes what was applied", () =>
  story(
    3,
    async (cluster) => {
      const stalled = await cluster.follower();
      hang(cluster, stalled, 3000);
      await longestMs(cluster, stalled, 20);
      const applied = stalled.member?.replica.appliedIndex;
      expect(stalled.log.safeIndex).toBeLessThan(10);
      let hasStopped = false;
      void stalled.member?.stop().then(() => {
        hasStopped = true;
      });
      await cluster.until(() => hasStopped, "the stop");
      cluster.stop(stalled);
      cluster.start(stalled);
      expect(stalled.member?.backend.durable.consistentIndex).toBe(applied);
      await cluster.run(STALL_MS);
    },
    ON,
  ));
