// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { expect, test } from "vitest";
import { PutRequest } from "../../../src/api/gen/etcdserverpb.ts";
import { MessageType } from "../../../src/core/raft/index.ts";
import { figureEight } from "../figure-eight.ts";
import { story, valueAt } from "../story.ts";

test("a member alone leads at once", () =>
  story(1, async (cluster) => {
    await cluster.run(50);
    expect(cluster.machines[0]?.member?.replica.isReadyLeader).toBe(true);
  }));

test("a candidate leads only when its term is on its disk, so that it cannot lead that term twice", () =>
  story(3, async (cluster) => {
    const slow = await cluster.follower();
    await cluster.run(500);
    const votes = new Set<bigint>();
    cluster.keep(({ type, from }) => {
      if (type === MessageType.MsgVoteResp) votes.add(from);
      return false;
    });
    slow.stallMs = 500;
    cluster.world.operator.transfer(slow);
    await cluster.run(400);
    expect([votes.size, slow.member?.replica.status.role]).toEqual([2, "candidate"]);
    await cluster.run(200);
    expect(slow.member?.replica.status.role).toBe("leader");
  }));

test("what a leader without the others writes is not acknowledged, and goes", () =>
  story(3, async (cluster) => {
    await cluster.put("a", "1");
    const old = await cluster.leader();
    cluster.cut(old);
    const lost = cluster.write(old, "a", "lost");
    await cluster.until(() => old.log.leadsTerm === undefined, "the old leader steps down");
    await cluster.put("a", "2");
    cluster.heal(old);
    await cluster.until(() => valueAt(old, "a") === "2", "the old leader has the new value");
    expect(lost.outcome).not.toMatchObject({ kind: "put" });
  }));

test("requests wait for a leader, but not for ever, and come to nothing then", () =>
  story(3, async (cluster) => {
    const old = await cluster.leader();
    cluster.stop(...cluster.machines.filter((machine) => machine !== old));
    await cluster.until(() => old.log.leadsTerm === undefined, "the leader steps down");
    const put = cluster.write(old, "a", "late");
    const read = cluster.read(old, "a");
    await cluster.until(() => put.outcome !== undefined, "the put is given up");
    expect(put.outcome).toEqual({ kind: "unserved", reason: "timeout" });
    expect(read.unserved).toBe("timeout");
    cluster.start();
    await cluster.put("b", "1");
    expect(valueAt(old, "a")).toBeNull();
  }));

test("what nobody waits for any more is not proposed to a later leader", () =>
  story(3, async (cluster) => {
    const [first, ...others] = cluster.machines;
    if (first?.member === undefined) throw new Error("no member");
    const { loop } = first.member;
    const message = PutRequest.encode({ key: Buffer.from("a"), value: Buffer.from("1") });
    const waiter = { isGone: true, applied: () => {}, unserved: () => {} };
    loop.propose(loop.prepare("put", message), waiter);
    await cluster.put("b", "1");
    expect(others.map((machine) => valueAt(machine, "a"))).toEqual([null, null]);
  }));

test("what a leader decides is dropped at once where nobody leads, and a stop answers all", () =>
  story(3, async (cluster) => {
    const [first] = cluster.machines;
    if (first?.member === undefined) throw new Error("no member");
    const { loop } = first.member;
    const message = PutRequest.encode({ key: Buffer.from("a"), value: Buffer.from("1") });
    const reasons: string[] = [];
    const waiter = { applied: () => {}, unserved: (reason: string) => reasons.push(reason) };
    loop.proposeAsLeader(loop.prepare("put", message), waiter);
    await cluster.run(1);
    expect(reasons).toEqual(["dropped"]);
    loop.propose(loop.prepare("put", message), waiter);
    loop.read({ serve: () => {}, unserved: waiter.unserved });
    loop.stop();
    expect(reasons).toEqual(["dropped", "stopped", "stopped"]);
    cluster.stop(first);
  }));

test("a follower that is silent gets only so much at a time", () =>
  story(3, async (cluster) => {
    const silent = await cluster.follower();
    const bytes = new Map(cluster.machines.map(({ id }) => [id, 0]));
    cluster.keep(({ from, to, entries }) => {
      const size = entries.reduce((sum, { data }) => sum + data.length, 0);
      bytes.set(to, (bytes.get(to) ?? 0) + size);
      return from === silent.id;
    });
    for (let at = 0; at < 12; at++) await cluster.put("a", "v".repeat(1_000_000));
    expect(bytes.get(silent.id)).toBeLessThan(10_000_000);
    expect(Math.max(...bytes.values())).toBeGreaterThan(12_000_000);
  }));

test("an answer to a read of an earlier run does not let a later read see old data", () =>
  story(3, async (cluster) => {
    await cluster.put("a", "old");
    const asker = await cluster.follower();
    const answers = cluster.keep(
      ({ type, to }) => type === MessageType.MsgReadIndexResp && to === asker.id,
    );
    cluster.read(asker, "a");
    await cluster.until(() => answers.length > 0, "the leader answers");
    cluster.stop(asker);
    cluster.keep(({ type, to }) => type === MessageType.MsgApp && to === asker.id);
    await cluster.put("a", "new");
    cluster.start(asker);
    const leads = (): boolean => asker.member?.replica.status.leader !== 0n;
    await cluster.until(leads, "the member hears of its leader");
    const [early] = answers.splice(0);
    const read = cluster.read(asker, "a");
    await cluster.until(() => answers.length > 0, "the leader answers again");
    if (early !== undefined) cluster.deliver(early);
    await cluster.run(100);
    expect(read.value).not.toBe("old");
  }));

test("what comes back to its first sender, who leads by now, is done", () =>
  story(3, async (cluster) => {
    const old = await cluster.leader();
    const sender = await cluster.follower();
    const types: readonly MessageType[] = [MessageType.MsgProp, MessageType.MsgReadIndex];
    const late = cluster.keep(({ type, to }) => types.includes(type) && to === old.id);
    cluster.write(sender, "a", "1");
    cluster.read(sender, "a");
    await cluster.until(() => late.length > 1, "both are on their way");
    cluster.world.operator.transfer(sender);
    await cluster.until(() => old.member?.replica.status.leader === sender.id, "the sender leads");
    for (const message of late) cluster.deliver(message);
    await cluster.until(() => valueAt(old, "a") === "1", "the write is made");
  }));

test("an entry of an older term is not committed because a majority has it", figureEight);

test("a candidate requests votes only when its entries are stored", () =>
  story(
    3,
    async (cluster) => {
      const slow = await cluster.follower();
      slow.stallMs = 400;
      slow.stallEndMs = cluster.world.schedule.nowMs + slow.stallMs;
      await cluster.put("a", "1");
      const requests = cluster.keep(({ type }) => type === MessageType.MsgVote);
      slow.campaign();
      await cluster.until(() => requests.length > 0, "a request for votes");
      expect(requests[0]).toMatchObject({ from: slow.id, index: slow.log.safeIndex });
    },
    { preVote: false },
  ));
