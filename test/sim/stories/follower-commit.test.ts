// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { LeaseRevokeRequest } from "../../../src/api/gen/etcdserverpb.ts";
import { createMessage, type Message, MessageType } from "../../../src/core/raft/index.ts";
import type { Machine } from "../machine.ts";
import { type Cluster, QUIET, story, termAt, valueAt } from "../story.ts";

/** Entries are applied without pauses, and messages keep their order, as on a connection. */
const ON = { followerCommitChance: 100, sliceMs: 5, network: { ...QUIET.network, jitterMs: 0 } };
const ONE_WAY_MS = 20;

/** Passes all messages, and returns the list of those that are sent from now on. */
function record(cluster: Cluster): Message[] {
  const sent: Message[] = [];
  cluster.keep((message) => sent.push(message) < 0);
  return sent;
}

/** The leader gets no acknowledgement, and so learns of no commit, until the returned function is called. */
function holdAcknowledgements(cluster: Cluster): () => void {
  let isHeld = true;
  const held = cluster.keep(({ type }) => isHeld && type === MessageType.MsgAppResp);
  return () => {
    isHeld = false;
    for (const message of held) cluster.deliver(message);
  };
}

async function settled(cluster: Cluster): Promise<[leader: Machine, follower: Machine]> {
  await cluster.put("b", "1");
  await cluster.run(300);
  return [await cluster.leader(), await cluster.follower()];
}

async function restartWithoutFlag(cluster: Cluster, machine: Machine): Promise<void> {
  cluster.stop(machine);
  Object.assign(cluster.world.tuning, { followerCommitChance: 0 });
  cluster.start(machine);
  await settled(cluster);
}

/** In delays of one message. */
async function crossings(cluster: Cluster, at: Machine): Promise<number> {
  const { network, schedule } = cluster.world;
  for (const { number } of cluster.machines) network.slowDown(number, ONE_WAY_MS);
  const beganMs = schedule.nowMs;
  const put = cluster.write(at, "a", "new");
  await cluster.until(() => put.outcome?.kind === "put", "the put");
  return Math.floor((schedule.nowMs - beganMs) / ONE_WAY_MS);
}

test.each([
  { size: 3, followerCommitChance: 100, expected: 2 },
  { size: 2, followerCommitChance: 100, expected: 2 },
  { size: 3, followerCommitChance: 0, expected: 4 },
  { size: 4, followerCommitChance: 100, expected: 4 },
  { size: 5, followerCommitChance: 100, expected: 4 },
])(
  "with $size voters and the flag on $followerCommitChance % of them, a put through a follower crosses the network $expected times",
  ({ size, followerCommitChance, expected }) =>
    story(
      size,
      async (cluster) => {
        const [, follower] = await settled(cluster);
        const sent = record(cluster);
        expect(await crossings(cluster, follower)).toBe(expected);
        await cluster.run(3 * ONE_WAY_MS);
        const appends = sent.filter(
          ({ type, to }) => type === MessageType.MsgApp && to === follower.id,
        );
        // The announcement replaces the message with the commit index.
        expect(appends.map(({ rejectHint }) => rejectHint > 0)).toEqual([false, expected === 2]);
        if (followerCommitChance === 0)
          expect(sent.filter(({ rejectHint }) => rejectHint > 0)).toEqual([]);
      },
      { ...ON, followerCommitChance },
    ),
);

test("a follower without the flag gets no announcement, and its commit index as early as ever", () =>
  story(
    3,
    async (cluster) => {
      const [, follower] = await settled(cluster);
      await restartWithoutFlag(cluster, follower);
      const sent = record(cluster);
      expect(await crossings(cluster, follower)).toBe(4);
      expect(sent.filter(({ to, rejectHint }) => to === follower.id && rejectHint > 0)).toEqual([]);
    },
    ON,
  ));

test("a read at any member includes a write that only a follower knows to be committed", () =>
  story(
    3,
    async (cluster) => {
      const [leader, follower] = await settled(cluster);
      const release = holdAcknowledgements(cluster);
      const put = cluster.write(follower, "a", "new");
      await cluster.until(() => put.outcome?.kind === "put", "the put");
      expect(valueAt(leader, "a")).toBeNull();
      const reads = cluster.machines.map((machine) => cluster.read(machine, "a"));
      await cluster.run(50);
      release();
      await cluster.run(50);
      expect(reads.map(({ value }) => value)).toEqual(["new", "new", "new"]);
    },
    ON,
  ));

test.each([true, false])(
  "reads continue if the leader dies with entries that only it has stored (reader with the flag: %s)",
  (hasFlag) =>
    story(
      3,
      async (cluster) => {
        const [leader, follower] = await settled(cluster);
        if (!hasFlag) await restartWithoutFlag(cluster, follower);
        let isLost = true;
        cluster.keep(
          ({ type, from }) => isLost && type === MessageType.MsgApp && from === leader.id,
        );
        const sent = record(cluster);
        for (let count = 0; count < 5; count++) cluster.write(leader, "a", "lost");
        await cluster.run(10);
        const first = cluster.read(follower, "b");
        await cluster.run(10);
        expect(sent.some(({ type }) => type === MessageType.MsgReadIndexResp)).toBe(hasFlag);
        leader.crash("kill", 1000);
        await cluster.run(200);
        isLost = false;
        const later = cluster.read(follower, "b");
        await cluster.run(10);
        expect([first.value, later.value]).toEqual(["1", "1"]);
      },
      ON,
    ),
);

test("a read index that arrives together with the next term is requested again", () =>
  story(
    3,
    async (cluster) => {
      const [leader, follower] = await settled(cluster);
      const isKept = (type: number): boolean =>
        type === MessageType.MsgApp || type === MessageType.MsgReadIndexResp;
      const term = termAt(leader);
      const kept = cluster.keep((message) => message.term === term && isKept(message.type));
      for (let count = 0; count < 5; count++) cluster.write(leader, "a", "lost");
      await cluster.run(10);
      const read = cluster.read(follower, "b");
      await cluster.run(10);
      cluster.stop(leader);
      cluster.deliver(kept.find(({ type }) => type === MessageType.MsgReadIndexResp) as Message);
      const [from, to] = [cluster.others(leader, follower)[0]?.id ?? 0n, follower.id];
      cluster.deliver(
        createMessage({ type: MessageType.MsgVoteResp, from, to, term: term + 1, reject: true }),
      );
      await cluster.run(4000);
      expect(read.value).toBe("1");
    },
    ON,
  ));

test("a reader without the flag gets its index as soon as that is committed", () =>
  story(
    3,
    async (cluster) => {
      const [leader, reader] = await settled(cluster);
      await restartWithoutFlag(cluster, reader);
      const release = holdAcknowledgements(cluster);
      const put = cluster.write(cluster.others(leader, reader)[0] as Machine, "a", "new");
      await cluster.until(() => put.outcome?.kind === "put", "the put");
      const read = cluster.read(reader, "a");
      await cluster.run(10);
      expect(read.value).toBeUndefined();
      release();
      await cluster.run(10);
      expect(read.value).toBe("new");
    },
    ON,
  ));

test("a renewal sees a revoke that only a follower knows to be committed, and waits for no other entry", () =>
  story(
    3,
    async (cluster) => {
      const [leader, follower] = await settled(cluster);
      for (const id of [1n, 2n]) await cluster.grant(id, 5);
      const release = holdAcknowledgements(cluster);
      cluster.world.leases.unwanted(1n);
      const revoke = cluster.propose(
        follower,
        "leaseRevoke",
        LeaseRevokeRequest.encode({ ID: 1n }),
      );
      await cluster.until(() => revoke.outcome?.kind === "leaseRevoke", "the revoke");
      const ttls = new Map<bigint, unknown>();
      for (const id of [1n, 2n]) {
        const note = (outcome: unknown): void => void ttls.set(id, outcome);
        leader.member?.renewLease(id, note, note);
      }
      await cluster.run(50);
      expect([...ttls]).toEqual([[2n, 5]]);
      release();
      await cluster.run(50);
      expect(ttls.get(1n)).toBe(0);
    },
    ON,
  ));

test("a write that only a follower knows to be committed survives the loss of that follower", () =>
  story(
    3,
    async (cluster) => {
      const [leader, follower] = await settled(cluster);
      const [third] = cluster.others(leader, follower) as [Machine];
      cluster.cut(third);
      const release = holdAcknowledgements(cluster);
      const put = cluster.write(follower, "a", "new");
      await cluster.until(() => put.outcome?.kind === "put", "the put");
      cluster.stop(leader, follower);
      release();
      cluster.heal(third);
      cluster.start(leader);
      await cluster.until(() => valueAt(third, "a") === "new", "the third has the write");
    },
    ON,
  ));
