// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { expect, test } from "vitest";
import { DeleteRangeRequest } from "../../../src/api/gen/etcdserverpb.ts";
import { MessageType } from "../../../src/core/raft/index.ts";
import type { Machine } from "../machine.ts";
import { type Cluster, pairs, story } from "../story.ts";

const HUNG_MS = 20_000;

/** From now on, for `ms`. */
function hang(
  { world }: Cluster,
  machine: Machine,
  part: "stallMs" | "storeStallMs",
  ms = HUNG_MS,
): void {
  machine[part] = ms;
  machine.stallEndMs = world.schedule.nowMs + ms;
}

const termOf = ({ member }: Machine): number | undefined => member?.replica.status.term;

async function renew(cluster: Cluster, machine: Machine, id: bigint): Promise<number | string> {
  let outcome: number | string | undefined;
  const done = (result: number | string): void => {
    outcome = result;
  };
  machine.member?.renewLease(id, done, done);
  await cluster.run(50);
  return outcome ?? "waits";
}

/** The bytes of the entries and the number of snapshots that are sent to a member from now on. */
function trafficTo(cluster: Cluster, { id }: Machine): { bytes: number; snapshots: number } {
  const traffic = { bytes: 0, snapshots: 0 };
  cluster.keep(({ to, type, entries }) => {
    if (to !== id) return false;
    if (type === MessageType.MsgSnap) traffic.snapshots++;
    if (type === MessageType.MsgApp) for (const { data } of entries) traffic.bytes += data.length;
    return false;
  });
  return traffic;
}

test("requests to a stalled follower wait, and succeed when it has recovered", () =>
  story(3, async (cluster) => {
    const follower = await cluster.follower();
    hang(cluster, follower, "stallMs", 5000);
    await cluster.put("a", "1");
    await cluster.run(3000);
    expect(follower.member?.replica.isUnhealthy).toBe(true);
    const [put, read] = [cluster.write(follower, "b", "1"), cluster.read(follower, "a")];
    await cluster.run(1000);
    expect([put.outcome, read.value, read.unserved]).toEqual([undefined, undefined, undefined]);
    await cluster.run(2000);
    expect([put.outcome?.kind, read.value]).toEqual(["put", "1"]);
    expect(follower.member?.replica.isUnhealthy).toBe(false);
  }));

test.each([
  ["leader", "stallMs"],
  ["follower", "stallMs"],
  ["follower", "storeStallMs"],
] as const)("a %s with %s is sent no entry twice, and no snapshot", (role, part) =>
  story(
    3,
    async (cluster) => {
      const stalled = await cluster[role]();
      hang(cluster, stalled, part);
      cluster.write(stalled, "a", "1");
      await cluster.run(1500);
      await cluster.puts(pairs(100, "v".repeat(1000)));
      await cluster.run(3000);
      const traffic = trafficTo(cluster, stalled);
      const leader = await cluster.leader();
      for (let round = 0; round < 100; round++) {
        await cluster.put("k", "v".repeat(1000));
        cluster.read(leader, "k");
        await cluster.run(20);
      }
      expect(traffic.bytes).toBeLessThan(110_000);
      expect(traffic.snapshots).toBe(0);
      await cluster.run(HUNG_MS);
    },
    { bufferBytes: 20_000, logBytes: 20_000 },
  ),
);

test("a stalled leader that reaches only one follower is replaced", () =>
  story(3, async (cluster) => {
    const leader = await cluster.leader();
    const [near, far] = cluster.machines.filter((each) => each !== leader) as [Machine, Machine];
    cluster.world.network.block(leader.number, far.number);
    cluster.world.network.block(far.number, leader.number);
    await cluster.put("a", "1");
    await cluster.run(3000);
    hang(cluster, leader, "stallMs");
    // These entries must not stand in for the heartbeats.
    for (let round = 0; round < 45; round++) {
      cluster.write(near, "b", "1");
      await cluster.run(100);
    }
    const put = cluster.write(near, "c", "1");
    await cluster.run(100);
    expect(put.outcome?.kind).toBe("put");
    await cluster.run(HUNG_MS);
  }));

test("a stalled leader is replaced although a follower has not applied anything for longer", () =>
  story(
    3,
    async (cluster) => {
      const leader = await cluster.leader();
      const [blocked, healthy] = cluster.machines.filter((each) => each !== leader);
      hang(cluster, blocked as Machine, "storeStallMs");
      await cluster.puts(pairs(50, "v".repeat(1000)));
      await cluster.run(5000);
      expect(blocked?.member?.replica.stall?.cause).toBe("apply");
      hang(cluster, leader, "stallMs");
      cluster.write(leader, "a", "1");
      await cluster.run(1500);
      expect(healthy?.member?.replica.isReadyLeader).toBe(true);
      await cluster.run(HUNG_MS);
    },
    { bufferBytes: 20_000 },
  ));

test("a leader whose store pauses stays leader and healthy", () =>
  story(3, async (cluster) => {
    const leader = await cluster.leader();
    const term = termOf(leader);
    hang(cluster, leader, "storeStallMs");
    await cluster.put("a", "1");
    await cluster.run(10_000);
    const { stall, isUnhealthy } = leader.member?.replica ?? {};
    expect([stall?.cause, isUnhealthy, termOf(leader)]).toEqual(["store", false, term]);
    await cluster.run(HUNG_MS);
  }));

test.each([
  [1, 1],
  [3, 3],
  [3, 2],
  [5, 5],
])("of %i members %i hang for 10 s with the leader: no election follows", (members, stalled) =>
  story(members, async (cluster) => {
    const leader = await cluster.leader();
    const term = termOf(leader);
    const others = cluster.machines.filter((machine) => machine !== leader);
    for (const machine of [leader, ...others].slice(0, stalled))
      hang(cluster, machine, "stallMs", 10_000);
    cluster.write(leader, "a", "1");
    await cluster.run(2500);
    expect(leader.member?.replica.isUnhealthy).toBe(false);
    await cluster.run(1000);
    expect(leader.member?.replica.isUnhealthy).toBe(true);
    await cluster.run(10_000);
    expect([await cluster.leader(), termOf(leader)]).toEqual([leader, term]);
  }),
);

test("with one member down, a stalled follower keeps the leader in place", () =>
  story(3, async (cluster) => {
    const leader = await cluster.leader();
    const [down, stalled] = cluster.machines.filter((each) => each !== leader) as [
      Machine,
      Machine,
    ];
    await cluster.grant(1n, 30);
    cluster.stop(down);
    hang(cluster, stalled, "stallMs");
    cluster.write(leader, "a", "1");
    await cluster.run(10_000);
    expect(await renew(cluster, leader, 1n)).toBe(30);
    await cluster.run(HUNG_MS);
  }));

test.each([0, 200, 400, 600, 800])(
  "a silent follower answers again when another member fails %i ms later",
  (laterMs) =>
    story(3, async (cluster) => {
      const leader = await cluster.leader();
      const term = termOf(leader);
      const [down, stalled] = cluster.machines.filter((each) => each !== leader) as [
        Machine,
        Machine,
      ];
      await cluster.grant(1n, 30);
      hang(cluster, stalled, "stallMs");
      await cluster.put("a", "1");
      await cluster.run(2000 + laterMs);
      cluster.stop(down);
      await cluster.run(5000);
      expect([await renew(cluster, leader, 1n), termOf(leader)]).toEqual([30, term]);
      await cluster.run(HUNG_MS);
    }),
);

test("with one member down, a lease outlasts the silence of a stalled leader only if it is renewed", () =>
  story(3, async (cluster) => {
    const leader = await cluster.leader();
    for (const id of [1n, 2n]) await cluster.grant(id, 5);
    cluster.stop(await cluster.follower());
    hang(cluster, leader, "stallMs");
    cluster.write(leader, "a", "1");
    await cluster.run(HUNG_MS + 500);
    expect(await renew(cluster, leader, 1n)).toBe(5);
    await cluster.run(2000);
    expect(await renew(cluster, leader, 1n)).toBe(5);
    expect(await renew(cluster, leader, 2n)).not.toBeOneOf([5, "waits"]);
  }));

test("a stalled store stops a member only when its write buffer is full", () =>
  story(
    3,
    async (cluster) => {
      const follower = await cluster.follower();
      hang(cluster, follower, "storeStallMs");
      await cluster.put("a", "1");
      await cluster.run(3000);
      const read = cluster.read(follower, "a");
      await cluster.run(50);
      expect([follower.member?.replica.stall?.cause, read.value]).toEqual(["store", "1"]);
      await cluster.puts(pairs(50, "v".repeat(1000)));
      await cluster.run(1200);
      expect(follower.member?.replica.stall?.cause).toBe("apply");
      expect(follower.member?.replica.isUnhealthy).toBe(true);
      await cluster.run(HUNG_MS);
    },
    { bufferBytes: 20_000 },
  ));

test.each([
  [1, 1],
  [3, 3],
  [3, 2],
])("of %i members %i are stalled: the leader stays, and writes wait", (members, stalled) =>
  story(members, async (cluster) => {
    const leader = await cluster.leader();
    const term = termOf(leader);
    const others = cluster.machines.filter((machine) => machine !== leader);
    const slow = [leader, ...others].slice(0, stalled);
    for (const machine of slow) machine.stallMs = 2500;
    const puts = [cluster.write(leader, "a", "1")];
    await cluster.run(1500);
    puts.push(...slow.map((machine) => cluster.write(machine, "b", "1")));
    await cluster.until(() => puts.every(({ outcome }) => outcome !== undefined), "responses");
    expect(puts.map(({ outcome }) => outcome?.kind)).toEqual(puts.map(() => "put"));
    expect([await cluster.leader(), termOf(leader)]).toEqual([leader, term]);
  }),
);

test("a leader serves renewals while it has not synced what the others have committed", () =>
  story(3, async (cluster) => {
    const leader = await cluster.leader();
    await cluster.grant(1n, 10);
    hang(cluster, leader, "stallMs");
    const put = cluster.write(await cluster.follower(), "a", "1");
    await cluster.until(() => put.outcome?.kind === "put", "the followers commit");
    expect(await renew(cluster, leader, 1n)).toBe(10);
    await cluster.run(HUNG_MS);
  }));

test.each(["stallMs", "storeStallMs"] as const)(
  "a member that %s has stopped loses the next election",
  (part) =>
    story(
      5,
      async (cluster) => {
        const stalled = await cluster.follower();
        hang(cluster, stalled, part);
        await cluster.puts(pairs(50, "v".repeat(1000)));
        await cluster.run(3000);
        const campaigns = cluster.keep(
          ({ from, type }) => from === stalled.id && type === MessageType.MsgPreVote,
        );
        cluster.stop(await cluster.leader());
        expect(await cluster.leader()).not.toBe(stalled);
        expect(campaigns).toEqual([]);
        await cluster.run(HUNG_MS);
      },
      { bufferBytes: 20_000 },
    ),
);

test.each([
  ["stallMs", 2500],
  ["storeStallMs", HUNG_MS],
] as const)("members that all have %s of %i still elect a leader", (part, ms) =>
  story(3, async (cluster) => {
    const leader = await cluster.leader();
    for (const machine of cluster.machines) machine[part] = ms;
    await cluster.put("a", "1");
    await cluster.run(2500);
    cluster.stop(leader);
    const beganMs = cluster.world.schedule.nowMs;
    await cluster.put("b", "1");
    expect(cluster.world.schedule.nowMs - beganMs).toBeLessThan(15_000);
    for (const machine of cluster.machines) machine[part] = 0;
    await cluster.run(HUNG_MS);
  }),
);

test("a stalled leader is replaced although a follower has just recovered from a long stall", () =>
  story(3, async (cluster) => {
    const [leader, recovered] = [await cluster.leader(), await cluster.follower()];
    hang(cluster, recovered, "stallMs");
    await cluster.put("a", "1");
    await cluster.run(HUNG_MS);
    hang(cluster, leader, "stallMs");
    cluster.write(leader, "b", "1");
    await cluster.run(3000);
    expect([leader, recovered]).not.toContain(await cluster.leader());
    await cluster.run(HUNG_MS);
  }));

test.each([0, 1])("a leader that shuts down passes over stalled follower %i", (at) =>
  story(3, async (cluster) => {
    const leader = await cluster.leader();
    const followers = cluster.machines.filter((machine) => machine !== leader);
    hang(cluster, followers[at] as Machine, "stallMs");
    await cluster.put("a", "1");
    await cluster.run(1000);
    void leader.member?.handOver();
    await cluster.run(100);
    expect(await cluster.leader()).toBe(followers[1 - at]);
    await cluster.run(HUNG_MS);
  }),
);

/** From now on, the machine reports that it is always busy, and gets this share of a CPU. */
function starve({ world }: Cluster, machine: Machine, share: number): void {
  const beganMs = world.schedule.nowMs;
  machine.cpuTimes = () => {
    const ms = world.schedule.nowMs - beganMs;
    return { ranMs: share * ms, waitedMs: (1 - share) * ms };
  };
}

test("a starved leader hands over once, and stays healthy", () =>
  story(3, async (cluster) => {
    const starved = await cluster.leader();
    const term = termOf(starved) ?? 0;
    let handOvers = 0;
    starved.member?.loop.onStarvedHandOver(() => handOvers++);
    starve(cluster, starved, 0.01);
    await cluster.run(1500);
    expect(await cluster.leader()).not.toBe(starved);
    await cluster.run(HUNG_MS);
    expect([termOf(starved), starved.member?.replica.isUnhealthy]).toEqual([term + 1, false]);
    expect(handOvers).toBe(1);
  }));

test.each([
  ["all members are starved alike", 0.01, 0.01],
  ["the others are only a little better off", 0.03, 0.05],
  ["it has a tenth of a CPU", 0.1, 1],
])("a leader stays if %s", (_, own, others) =>
  story(3, async (cluster) => {
    const leader = await cluster.leader();
    const term = termOf(leader);
    for (const each of cluster.world.machines)
      starve(cluster, each, each === leader ? own : others);
    await cluster.run(HUNG_MS);
    expect(termOf(leader)).toBe(term);
  }),
);

test.each([
  [0.01, 1],
  [1, 0],
])("a leader with %d of a CPU that loses an election sends clients away %i times", (share, times) =>
  story(3, async (cluster) => {
    const leader = await cluster.leader();
    let count = 0;
    leader.member?.loop.onStarvedHandOver(() => count++);
    cluster.cut(leader);
    starve(cluster, leader, share);
    await cluster.run(3000);
    cluster.heal(leader);
    await cluster.run(3000);
    expect([leader.member?.replica.status.role, count]).toEqual(["follower", times]);
  }),
);

test("if the work of a leader starves any member, the leadership moves once", () =>
  story(3, async (cluster) => {
    const first = await cluster.leader();
    const term = termOf(first) ?? 0;
    starve(cluster, first, 0.01);
    await cluster.run(1500);
    const times = first.cpuTimes();
    first.cpuTimes = () => times;
    await cluster.run(HUNG_MS);
    starve(cluster, await cluster.leader(), 0.01);
    await cluster.run(600_000);
    expect(termOf(first)).toBe(term + 1);
  }));

test("starved followers take over from a hung disk as soon as any others", () =>
  story(3, async (cluster) => {
    const leader = await cluster.leader();
    for (const each of cluster.others(leader)) starve(cluster, each, 0.02);
    await cluster.run(3000);
    hang(cluster, leader, "stallMs");
    cluster.write(leader, "a", "1");
    await cluster.run(1400);
    expect(leader.member?.replica.status.role).toBe("follower");
    await cluster.run(HUNG_MS);
  }));

test("a shortage of CPU time does not delay the next election", () =>
  story(3, async (cluster) => {
    const leader = await cluster.leader();
    for (const each of cluster.world.machines) starve(cluster, each, 0.02);
    await cluster.run(3000);
    cluster.stop(leader);
    const others = cluster.others(leader);
    for (const each of others) each.reportGone(leader.id);
    await cluster.run(300);
    expect(others.map((each) => each.member?.replica.status.role)).toContain("leader");
    cluster.start(leader);
  }));

test("a long entry is no stall", () =>
  story(3, async (cluster) => {
    await cluster.puts(pairs(200));
    const leader = await cluster.leader();
    const term = termOf(leader);
    const beganMs = cluster.world.schedule.nowMs;
    const range = { key: Buffer.from("m"), rangeEnd: Buffer.from("n") };
    const deleted = cluster.propose(leader, "deleteRange", DeleteRangeRequest.encode(range));
    await cluster.until(() => {
      expect(leader.member?.replica.stall).toBeUndefined();
      return deleted.outcome !== undefined;
    }, "the delete ends");
    expect(cluster.world.schedule.nowMs - beganMs).toBeGreaterThan(3000);
    expect(termOf(leader)).toBe(term);
    for (const [key] of pairs(200)) await cluster.put(key, "1");
  }));

test.each([
  { members: 2, down: 0, part: "storeStallMs", isReplaced: true },
  { members: 2, down: 0, part: "stallMs", isReplaced: false },
  { members: 3, down: 1, part: "storeStallMs", isReplaced: true },
  { members: 5, down: 1, part: "stallMs", isReplaced: true },
  { members: 5, down: 2, part: "stallMs", isReplaced: false },
] as const)(
  "$members members, $down down: a leader with $part is replaced: $isReplaced",
  ({ members, down, part, isReplaced }) =>
    story(
      members,
      async (cluster) => {
        const leader = await cluster.leader();
        cluster.stop(...cluster.machines.filter((machine) => machine !== leader).slice(0, down));
        hang(cluster, leader, part);
        for (const [key, value] of pairs(50, "v".repeat(1000))) cluster.write(leader, key, value);
        await cluster.run(3000);
        expect(leader.member?.replica.status.role).toBe(isReplaced ? "follower" : "leader");
        await cluster.run(HUNG_MS);
      },
      { bufferBytes: 20_000 },
    ),
);
