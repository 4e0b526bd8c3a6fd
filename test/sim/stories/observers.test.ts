// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { expect, test } from "vitest";
import { AlarmRequest, AlarmType } from "../../../src/api/gen/etcdserverpb.ts";
import { ClusterMemberAttrSetRequest } from "../../../src/api/gen/membershippb.ts";
import { decodeRequest } from "../../../src/core/apply/index.ts";
import { createMessage, type Message, MessageType as T } from "../../../src/core/raft/index.ts";
import { isThorough } from "../../support/harness/thorough.ts";
import type { Machine } from "../machine.ts";
import { Cluster, pairs, termAt, valueAt } from "../story.ts";
import { World } from "../world.ts";

function publication({ id }: Machine): Uint8Array {
  return ClusterMemberAttrSetRequest.encode({ memberID: id, memberAttributes: { name: "o" } });
}

/** Three voters, and an observer that has caught up. */
async function observed() {
  const cluster = new Cluster(3, { observers: [3] });
  cluster.start();
  const leader = await cluster.leader();
  cluster.world.operator.addMember(true);
  const observer = cluster.machines[3] as Machine;
  await cluster.puts(pairs(10));
  await cluster.until(() => valueAt(observer, "many9") !== null, "the observer's copy");
  return { cluster, leader, observer };
}

async function promoted() {
  const all = await observed();
  await all.cluster.change({ kind: "promote", id: all.observer.id });
  await all.cluster.run(500);
  return all;
}

test.each(Array.from({ length: isThorough ? 60 : 2 }, (_, at) => at + 1))(
  "under the faults and clients of seed %i, no request of an observer reaches a log, and it sees no fork",
  async (seed) => {
    const world = new World({ seed, members: 3, tuning: { observers: [3] } });
    const observer = world.addMachine(false);
    const { id } = observer;
    const member = { id, peerUrls: ["http://m3:2380"], isLearner: true, name: "", clientUrls: [] };
    const kinds = new Set<string>();
    let hasForked = false;
    const { judge } = world;
    const onAppend = judge.onAppend.bind(judge);
    judge.onAppend = (machine, append) => {
      for (const { data, type } of append.entries) {
        const entry = type === 0 && data.length > 0 ? decodeRequest(data) : undefined;
        // The ID of a request begins with the last two bytes of its member's ID.
        if (entry && entry.id >> 48n === (id & 0xffffn)) kinds.add(entry.request.kind);
      }
      onAppend(machine, append);
    };
    const act = (): void => {
      hasForked ||= observer.member?.replica.observer?.hasForked === true;
      const leader = observer.member === undefined ? undefined : world.leader();
      if (leader && !leader.membership.member(id) && !leader.membership.isRemoved(id))
        leader.machine.guard(() => leader.proposeChange({ kind: "add", member }, () => {}));
      observer.guard(() => {
        const alarm = AlarmRequest.encode({ action: 1, memberID: id, alarm: AlarmType.NOSPACE });
        observer.member?.propose("alarm", alarm, () => {});
      });
    };
    for (let atMs = 500; atMs < 15_000; atMs += 500) world.schedule.at(atMs, act);
    await world.run();
    expect({ kinds: [...kinds], hasForked }).toEqual({ kinds: [], hasForked: false });
  },
);

test("an observer publishes its name, rejects a put, and forwards no proposal of others", async () => {
  const { cluster, leader, observer } = await observed();
  expect(cluster.write(observer, "a", "1").outcome).toEqual({
    kind: "unserved",
    reason: "observer",
  });
  cluster.propose(observer, "clusterMemberAttrSet", publication(observer));
  await cluster.until(
    () => leader.member?.membership.member(observer.id)?.name === "o",
    "its name",
  );
  const kept = cluster.keep(({ type }) => type === T.MsgProp);
  cluster.write(await cluster.follower(), "b", "1");
  await cluster.run(100);
  cluster.deliver({ ...(kept[0] as Message), to: observer.id, term: 0 });
  await cluster.run(100);
  expect(kept).toHaveLength(1);
});

test("an observer that hears no leader sends no proposal and no read", async () => {
  const { cluster, observer } = await observed();
  const kept = cluster.keep(({ from, to }) => from === observer.id || to === observer.id);
  await cluster.run(2500);
  kept.length = 0;
  cluster.propose(observer, "clusterMemberAttrSet", publication(observer));
  cluster.read(observer, "a");
  await cluster.run(2000);
  expect(kept.filter(({ from }) => from === observer.id)).toEqual([]);
});

test.each<[string, (term: number, commit: number) => Partial<Message>]>([
  ["a lower term", (term) => ({ type: T.MsgHeartbeat, term: term - 1 })],
  ["a shorter log", (term, commit) => ({ term, logTerm: term, index: commit - 2, commit: 1 })],
  [
    "other entries",
    (term, commit) => ({ term: term + 1, logTerm: term + 1, index: commit, commit }),
  ],
])("an observer does not respond to a leader with %s, and gives up", async (_name, fields) => {
  const { cluster, leader, observer } = await observed();
  const replica = observer.member?.replica;
  const kept = cluster.keep(({ from, to }) => from === observer.id || to === observer.id);
  await cluster.run(300);
  kept.length = 0;
  const own = fields(termAt(observer), replica?.status.commit ?? 0);
  const message = createMessage({ type: T.MsgApp, from: leader.id, to: observer.id, ...own });
  const forked: unknown[] = [];
  for (let tick = 1; tick <= 120; tick++) {
    observer.member?.loop.step(message);
    await cluster.run(100);
    if (tick % 60 === 0) forked.push(replica?.observer?.hasForked);
  }
  expect(forked).toEqual([false, true]);
  expect(kept.filter(({ from }) => from === observer.id)).toEqual([]);
});

test("a promoted observer completes the quorum, and leaves the leadership to others", async () => {
  const { cluster, observer } = await promoted();
  for (let round = 0; round < 10; round++) {
    (await cluster.leader()).crash("kill", 3000);
    expect((await cluster.leader()).name).not.toBe(observer.name);
    await cluster.put("a", `${round}`);
    await cluster.run(4000);
  }
  await cluster.end();
});

test("a transfer to a promoted observer goes to another voter, in one term", async () => {
  const { cluster, leader, observer } = await promoted();
  const term = termAt(leader);
  leader.member?.replica.transferLeader(observer.id);
  await cluster.run(300);
  const next = await cluster.leader();
  expect([next === leader, next === observer, termAt(next)]).toEqual([false, false, term + 1]);
  await cluster.end();
});

test("a promoted observer with the only complete log is elected, and passes the leadership on", async () => {
  const { cluster, leader, observer } = await promoted();
  for (const { number } of cluster.others(leader, observer))
    cluster.world.network.block(leader.number, number);
  cluster.write(leader, "a", "1");
  await cluster.run(50);
  cluster.stop(leader);
  const isLedByOther = (): boolean =>
    cluster.others(leader, observer).some(({ member }) => member?.replica.isReadyLeader);
  await cluster.until(isLedByOther, "another leader");
  expect(valueAt(await cluster.leader(), "a")).toBe("1");
  await cluster.end();
});
