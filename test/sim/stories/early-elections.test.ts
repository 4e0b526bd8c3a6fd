// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import type { Machine } from "../machine.ts";
import { story, termAt } from "../story.ts";

test.each([3, 4, 5])("%i members replace a killed leader in one term, without a timeout", (size) =>
  story(size, async (cluster) => {
    for (let kills = 0; kills < 10; kills++) {
      const old = await cluster.leader();
      await cluster.run(300);
      const term = termAt(old);
      const put = cluster.write(await cluster.follower(), "a", "1");
      await cluster.run(kills / 4);
      old.crash("kill", 1000);
      const isExpected = (): boolean =>
        cluster.others(old).every(({ member }) => member?.loop.expectsLeader);
      await cluster.world.runUntil(cluster.world.schedule.nowMs + 150, () => !isExpected());
      expect([isExpected(), put.outcome?.kind]).toEqual([true, "put"]);
      expect(termAt(await cluster.leader())).toBe(term + 1);
      await cluster.run(1500);
    }
  }),
);

test.each([0, 1])("the member with the longer log wins, whatever its ID (%i)", (at) =>
  story(3, async (cluster) => {
    const old = await cluster.leader();
    const behind = cluster.others(old)[at] as Machine;
    cluster.world.network.block(old.number, behind.number);
    await cluster.put("a", "1");
    old.crash("kill", 1000);
    await cluster.run(150);
    expect(behind.member?.replica.status.leader).toBe(cluster.others(old, behind)[0]?.id);
  }),
);

test("with evidence at one member only, the other usually votes for it after one timeout", () =>
  story(3, async (cluster) => {
    const tookMs: number[] = [];
    for (let round = 0; round < 10; round++) {
      const [old, witness] = [await cluster.leader(), await cluster.follower()];
      await cluster.run(500);
      old.crash("power", 3000);
      witness.reportGone(old.id);
      const beganMs = cluster.world.schedule.nowMs;
      await cluster.leader();
      tookMs.push(cluster.world.schedule.nowMs - beganMs);
      await cluster.run(3000);
    }
    expect(tookMs.filter((ms) => ms < 1150).length).toBeGreaterThanOrEqual(8);
    expect(Math.max(...tookMs)).toBeLessThan(2100);
  }));

test.each([
  ["one of three", 3, 1, true],
  ["two of five", 5, 2, true],
  ["all, without pre-vote,", 3, 2, false],
])("a wrong suspicion by %s changes nothing", (_name, size, suspecting, preVote) =>
  story(
    size,
    async (cluster) => {
      const leader = await cluster.leader();
      const term = termAt(leader);
      for (let round = 0; round < 20; round++) {
        await cluster.run(130);
        for (const machine of cluster.others(leader).slice(0, suspecting)) {
          machine.reportGone(leader.id);
          const put = cluster.write(machine, "a", "1");
          await cluster.run(1);
          expect(machine.member?.loop.expectsLeader).toBe(true);
          await cluster.until(() => put.outcome?.kind === "put", "the put");
        }
      }
      expect(await cluster.leader()).toBe(leader);
      expect(cluster.machines.map(termAt)).toEqual(cluster.machines.map(() => term));
    },
    { preVote },
  ),
);

test("the end of a follower starts no election", () =>
  story(3, async (cluster) => {
    const follower = await cluster.follower();
    follower.crash("kill", 1000);
    await cluster.run(500);
    const counts = cluster.others(follower).map((each) => each.member?.replica.counters());
    expect(counts).toMatchObject([{ earlyElections: 0 }, { earlyElections: 0 }]);
  }));

test("the last of three keeps its term, and reports no leader when its election timer expires", () =>
  story(3, async (cluster) => {
    const old = await cluster.leader();
    const [last, other] = cluster.others(old) as [Machine, Machine];
    await cluster.run(200);
    const term = termAt(old);
    for (const machine of [old, other]) machine.crash("kill", 5000);
    await cluster.run(800);
    expect(last.member?.loop.expectsLeader).toBe(true);
    await cluster.run(1300);
    expect([last.member?.loop.expectsLeader, termAt(last)]).toEqual([false, term]);
  }));

test("a lease expires although the member that led crashes in a loop", () =>
  story(3, async (cluster) => {
    const old = await cluster.leader();
    await cluster.grant(1n, 3);
    for (let crashes = 0; crashes < 12; crashes++) {
      old.crash("kill", 100);
      await cluster.run(400);
    }
    expect(cluster.others(old).map(({ member }) => member?.leases.size)).toEqual([0, 0]);
  }));
