// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { expect, test } from "vitest";
import { PutRequest } from "../../../src/api/gen/etcdserverpb.ts";
import { type Message, MessageType } from "../../../src/core/raft/index.ts";
import type { Machine } from "../machine.ts";
import { type Cluster, type Pending, pairs, story, valueAt } from "../story.ts";

const PUT = PutRequest.encode({ key: Buffer.from("a"), value: Buffer.from("1") });
const SWITCHED_OFF = { switchedOffChance: 100 };

const versionAt = ({ member }: Machine): number =>
  member?.store.head(Buffer.from("a"))?.version ?? 0;
const proposalsTo = (cluster: Cluster, { id }: Machine): Message[] =>
  cluster.keep(({ type, to }) => type === MessageType.MsgProp && to === id);
const answers = (cluster: Cluster, ...writes: Pending[]): Promise<void> =>
  cluster.until(() => writes.every(({ outcome }) => outcome !== undefined), "answers");

async function roles(cluster: Cluster): Promise<Record<"old" | "asker" | "third", Machine>> {
  const [old, asker] = [await cluster.leader(), await cluster.follower()];
  return { old, asker, third: cluster.others(old, asker)[0] as Machine };
}

test("a write that is delayed on its way to a leader that is replaced, and elected again, happens once", () =>
  story(3, async (cluster) => {
    const { old, asker, third } = await roles(cluster);
    const late = proposalsTo(cluster, old);
    const put = cluster.write(asker, "a", "1");
    await cluster.until(() => late.length > 0, "it is on its way");
    cluster.world.operator.transfer(third);
    await answers(cluster, put);
    expect([put.outcome?.kind, asker.member?.replica.counters().repeatedWrites]).toEqual([
      "put",
      1,
    ]);
    for (const message of late) cluster.deliver(message);
    cluster.world.operator.transfer(old);
    await cluster.until(() => old.member?.replica.isReadyLeader === true, "it leads again");
    for (const message of late) cluster.deliver(message);
    await cluster.run(500);
    expect(versionAt(asker)).toBe(1);
  }));

test("a write that the next leader has is not repeated", () =>
  story(3, async (cluster) => {
    const { old, asker, third } = await roles(cluster);
    cluster.world.network.block(old.number, asker.number);
    const put = cluster.write(asker, "a", "1");
    await cluster.until(() => versionAt(third) === 1, "the write is made");
    cluster.stop(old);
    await answers(cluster, put);
    await cluster.run(500);
    expect([put.outcome?.kind, versionAt(asker)]).toEqual(["put", 1]);
  }));

test("a new write does not overtake one whose fate is unknown", () =>
  story(3, async (cluster) => {
    const { old, asker, third } = await roles(cluster);
    proposalsTo(cluster, old);
    const first = cluster.write(asker, "a", "1");
    await cluster.run(10);
    let isHeld = true;
    cluster.keep(({ type, to }) => isHeld && type === MessageType.MsgApp && to === asker.id);
    cluster.world.operator.transfer(third);
    await cluster.until(() => asker.member?.replica.status.leader === third.id, "a new leader");
    const second = cluster.write(asker, "a", "2");
    await cluster.run(200);
    isHeld = false;
    await answers(cluster, first, second);
    expect([valueAt(asker, "a"), versionAt(asker)]).toEqual(["2", 2]);
  }));

test("a lost write is not repeated once a later one of its member has taken effect", () =>
  story(3, async (cluster) => {
    const { old, asker } = await roles(cluster);
    let isLost = true;
    cluster.keep(({ type }) => isLost && type === MessageType.MsgProp);
    const first = cluster.write(asker, "a", "1");
    await cluster.run(10);
    isLost = false;
    await answers(cluster, cluster.write(asker, "a", "2"));
    old.crash("kill", 500);
    await answers(cluster, first);
    expect([first.outcome?.kind, valueAt(asker, "a")]).toEqual(["unserved", "2"]);
  }));

test("many lost writes are repeated in order, in messages of a limited size", () =>
  story(3, async (cluster) => {
    const { old, asker, third } = await roles(cluster);
    proposalsTo(cluster, old);
    const puts = [..."012345"].map((digit) => cluster.write(asker, "a", digit.repeat(400_000)));
    await cluster.run(10);
    const repeated = proposalsTo(cluster, third);
    cluster.world.operator.transfer(third);
    await cluster.until(() => repeated.length > 0, "they are repeated");
    expect(repeated.map(({ entries }) => entries.length)).toEqual([2, 2, 2]);
    for (const message of repeated) cluster.deliver(message);
    await answers(cluster, ...puts);
    expect([valueAt(asker, "a")?.[0], versionAt(asker)]).toEqual(["5", 6]);
  }));

test.each(["isGone", "isUnwanted"] as const)("a lost write is not repeated if it %s", (flag) =>
  story(3, async (cluster) => {
    const { old, asker } = await roles(cluster);
    cluster.stop(old);
    const waiter = { [flag]: false, applied: () => {}, unserved: () => {} };
    asker.member?.loop.propose(asker.member.loop.prepare("put", PUT), waiter);
    await cluster.run(50);
    Object.assign(waiter, { [flag]: true });
    await cluster.run(4000);
    await cluster.put("b", "1");
    expect([versionAt(asker), asker.member?.replica.pendingProposals]).toEqual([0, 0]);
  }),
);

test("a write that a snapshot may contain is not repeated", () =>
  story(3, async (cluster) => {
    const { old, asker, third } = await roles(cluster);
    const put = cluster.write(asker, "a", "1");
    cluster.world.network.block(old.number, asker.number);
    await cluster.until(() => versionAt(old) === 1, "the write is made");
    cluster.world.network.unblock(old.number, asker.number);
    cluster.cut(asker);
    cluster.world.operator.transfer(third);
    await cluster.run(200);
    for (let round = 0; round < 3; round++) await cluster.puts(pairs(100));
    cluster.heal(asker);
    await answers(cluster, put);
    expect(asker.member?.installedSnapshots).toBe(1);
    expect([put.outcome?.kind, versionAt(asker)]).toEqual(["unserved", 1]);
  }));

test("the entries that a deposed leader has lost fail early, and are not repeated", () =>
  story(3, async (cluster) => {
    const old = await cluster.leader();
    cluster.cut(old);
    const reasons: string[] = [];
    const waiter = { applied: () => {}, unserved: (reason: string) => reasons.push(reason) };
    old.member?.loop.proposeAsLeader(old.member.loop.prepare("put", PUT), waiter);
    const put = cluster.write(old, "b", "1");
    await cluster.run(3000);
    cluster.heal(old);
    await answers(cluster, put);
    expect(put.outcome).toEqual({ kind: "unserved", reason: "dropped" });
    await cluster.run(500);
    expect([reasons, versionAt(old), valueAt(old, "b")]).toEqual([["dropped"], 0, null]);
  }));

test("a follower that was paused beyond the request timeout repeats nothing", () =>
  story(3, async (cluster) => {
    const { old, asker, third } = await roles(cluster);
    proposalsTo(cluster, old);
    const put = cluster.write(asker, "a", "1");
    await cluster.run(10);
    asker.isPaused = true;
    cluster.world.operator.transfer(third);
    await cluster.run(20_000);
    cluster.world.resume(asker);
    await answers(cluster, put);
    expect([put.outcome?.kind, versionAt(old)]).toEqual(["unserved", 0]);
  }));

test("a change of the members has no term, and is not repeated", () =>
  story(3, async (cluster) => {
    const { old, asker, third } = await roles(cluster);
    const lost = proposalsTo(cluster, old);
    const change: Pending = { outcome: undefined };
    asker.member?.proposeChange({ kind: "remove", id: old.id }, (outcome) => {
      change.outcome = outcome;
    });
    await cluster.run(10);
    cluster.world.operator.transfer(third);
    await answers(cluster, change);
    expect(lost.map(({ term }) => term)).toEqual([0]);
    expect(change.outcome).toEqual({ kind: "unserved", reason: "leaderFailed" });
  }));

async function duringTransfer(cluster: Cluster): Promise<{ old: Machine; kept: Message[] }> {
  const { old, third } = await roles(cluster);
  const kept = cluster.keep(({ type }) => type === MessageType.MsgTimeoutNow);
  cluster.world.operator.transfer(third);
  await cluster.until(() => kept.length > 0, "the transfer has begun");
  return { old, kept };
}

test.each([true, false])("a write waits for the end of a transfer (success: %s)", (succeeds) =>
  story(3, async (cluster) => {
    const { old, kept } = await duringTransfer(cluster);
    const put = cluster.write(old, "a", "1");
    await cluster.run(100);
    if (succeeds) for (const message of kept) cluster.deliver(message);
    await answers(cluster, put);
    expect([put.outcome?.kind, versionAt(old)]).toEqual(["put", 1]);
  }),
);

test("a leader's own decision does not wait for the end of a transfer", () =>
  story(3, async (cluster) => {
    const { old, kept } = await duringTransfer(cluster);
    const reasons: string[] = [];
    const waiter = { applied: () => {}, unserved: (reason: string) => reasons.push(reason) };
    old.member?.loop.proposeAsLeader(old.member.loop.prepare("put", PUT), waiter);
    await cluster.run(10);
    for (const message of kept) cluster.deliver(message);
    await cluster.run(500);
    expect([reasons, versionAt(old)]).toEqual([["dropped"], 0]);
  }));

test("switched off, a write has no term, and waits for its timeout if its leader is replaced", () =>
  story(
    3,
    async (cluster) => {
      const { old, asker } = await roles(cluster);
      const lost = proposalsTo(cluster, old);
      const put = cluster.write(asker, "a", "1");
      await cluster.run(50);
      cluster.cut(old);
      await cluster.run(5000);
      expect(asker.member?.replica.status.leader).not.toBeOneOf([old.id, 0n]);
      expect([lost.map(({ term }) => term), put.outcome]).toEqual([[0], undefined]);
      await answers(cluster, put);
      expect(put.outcome).toEqual({ kind: "unserved", reason: "leaderFailed" });
    },
    SWITCHED_OFF,
  ));

test("switched off, a write fails during a transfer", () =>
  story(
    3,
    async (cluster) => {
      const put = cluster.write((await duringTransfer(cluster)).old, "a", "1");
      await cluster.run(10);
      expect(put.outcome).toEqual({ kind: "unserved", reason: "dropped" });
    },
    SWITCHED_OFF,
  ));

/** A put that is only safe now, like the cleanup of a lock. */
function putAtOnce({ member }: Machine): Pending {
  const pending: Pending = { outcome: undefined };
  member?.loop.propose(member.loop.prepare("put", PUT), {
    cannotWait: true,
    applied: (outcome) => Object.assign(pending, { outcome }),
    unserved: (reason) => Object.assign(pending, { outcome: { kind: "unserved", reason } }),
  });
  return pending;
}

test("a write that cannot wait is forwarded, but not repeated", () =>
  story(3, async (cluster) => {
    const { old, asker, third } = await roles(cluster);
    await answers(cluster, putAtOnce(asker));
    const lost = proposalsTo(cluster, old);
    const put = putAtOnce(asker);
    await cluster.until(() => lost.length > 0, "it is on its way");
    cluster.world.operator.transfer(third);
    await answers(cluster, put);
    await cluster.run(500);
    expect([put.outcome?.kind, versionAt(asker)]).toEqual(["unserved", 1]);
  }));

test("a write that cannot wait overtakes an undecided one, which is repeated", () =>
  story(3, async (cluster) => {
    const { old, asker, third } = await roles(cluster);
    proposalsTo(cluster, old);
    const first = cluster.write(asker, "b", "1");
    await cluster.run(10);
    let isHeld = true;
    cluster.keep(({ type, to }) => isHeld && type === MessageType.MsgApp && to === asker.id);
    cluster.world.operator.transfer(third);
    await cluster.until(() => asker.member?.replica.status.leader === third.id, "a new leader");
    const put = putAtOnce(asker);
    await cluster.until(() => versionAt(third) === 1, "the new leader has applied it");
    isHeld = false;
    await answers(cluster, first, put);
    await cluster.run(500);
    expect([first.outcome?.kind, put.outcome?.kind, versionAt(asker)]).toEqual(["put", "put", 1]);
  }));

test.each([{}, SWITCHED_OFF])(
  "a write that cannot wait is dropped without a leader: %o",
  (tuning) =>
    story(
      3,
      async (cluster) => {
        const asker = await cluster.follower();
        cluster.cut(asker);
        asker.forgetLeader();
        const put = putAtOnce(asker);
        await cluster.run(10);
        cluster.heal(asker);
        await cluster.run(500);
        expect([put.outcome?.kind, versionAt(asker)]).toEqual(["unserved", 0]);
      },
      tuning,
    ),
);
