// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import type { Member } from "../../core/membership/index.ts";
import { FormerCluster } from "./former-cluster.ts";

const member = (id: number): Member => {
  return { id: BigInt(id), name: `m${id}`, peerUrls: [`p${id}`], clientUrls: [], isLearner: false };
};

/** Member 1 has bootstrapped alone, and member 2 of the listed cluster calls it. */
const USUAL = { listed: [1, 2, 3], running: [2, 3], isUnused: true, isStranger: true };

function world(changes: Partial<typeof USUAL>) {
  const facts = { ...USUAL, ...changes };
  const [found, asked, due]: [bigint[], string[], (() => void)[]] = [[], [], []];
  const after = (_: number, run: () => void) => {
    due.push(run);
    return () => {};
  };
  const former = new FormerCluster({
    timers: { after, every: after, soon: (run) => after(0, run) },
    clusterAt: async ([url = ""]) => {
      asked.push(url);
      const runs = facts.running.some((id) => url === `p${id}`);
      return runs ? { clusterId: 7n, members: facts.listed.map(member) } : undefined;
    },
    ownIn: async (members) => members.find(({ name }) => name === "m1"),
    isStranger: () => facts.isStranger,
    isUnused: () => facts.isUnused,
    found: ({ clusterId }) => void found.push(clusterId),
    failed: (error) => expect.unreachable(error.message),
  });
  /** Lets the pending timers expire, takes two calls, and waits as a start does. */
  const call = async (): Promise<void> => {
    for (const run of due.splice(0)) run();
    for (const _ of [1, 2]) former.called({ id: 2n, peerUrls: ["p2"] });
    const listened = former.listen();
    due.pop()?.();
    await listened;
  };
  return { facts, found, asked, call };
}

test.for<[string, Partial<typeof USUAL>, boolean]>([
  ["a running cluster that lists the member", {}, true],
  ["one former peer, before any write", { running: [2] }, true],
  ["a quorum, after writes", { isUnused: false }, true],
  ["the only former peer, after writes", { isUnused: false, listed: [1, 2], running: [2] }, true],
  ["a leftover peer, after writes", { isUnused: false, running: [2] }, false],
  ["a cluster that does not list the member", { listed: [2, 3, 4] }, false],
  ["a caller whose URL leads to this member", { listed: [1] }, false],
  ["a caller that does not respond", { running: [] }, false],
  ["a member of the new cluster", { isStranger: false }, false],
])("a call from %s", async ([, changes, stops]) => {
  const { found, call } = world(changes);
  await call();
  expect(found).toEqual(stops ? [7n] : []);
});

test("a caller is asked once at a time, and again until its cluster runs", async () => {
  const { facts, found, asked, call } = world({ isUnused: false, running: [2] });
  await call();
  expect([found, asked]).toEqual([[], ["p2", "p2", "p3"]]);
  facts.running = [2, 3];
  await call();
  await call();
  expect(found).toEqual([7n]);
});
