// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { rpcErrors } from "../../../api/rpc-errors.ts";
import { silentLogger } from "../../../base/contracts/logger.ts";
import type { Member } from "../../../core/membership/index.ts";
import { MemberChanges, type MemberChangesDependencies } from "./member-changes.ts";

const NOW_MS = 60_000;
const HEALTHY_SINCE_MS = 10_000;

/** How each other voter is: reached for long, with a stalled WAL, reached just now, not any more, or never started. */
type State = "healthy" | "stalled" | "young" | "gone" | "unstarted";

const sinceMs = {
  healthy: HEALTHY_SINCE_MS,
  stalled: HEALTHY_SINCE_MS,
  young: NOW_MS - 100,
  gone: undefined,
} as const;

/** Member 1 of a cluster whose other voters are in these states. */
function changesOf(
  others: readonly State[],
  addsAsLearner = false,
  isEtcd = false,
  overrides: Partial<MemberChangesDependencies> = {},
): MemberChanges {
  const states = new Map(others.map((state, at) => [BigInt(at + 2), state]));
  const members: Member[] = [1n, ...states.keys()].map((id) => ({
    id,
    name: states.get(id) === "unstarted" ? "" : `n${id}`,
    peerUrls: [`http://127.0.0.1:${id}`],
    clientUrls: [],
    isLearner: false,
  }));
  return new MemberChanges({
    replica: {
      memberId: 1n,
      followedLog: () => undefined,
      read: ({ serve }) => serve(),
      prepareChange: (change) => ({
        id: 1,
        data: new Uint8Array(),
        request: { kind: "memberChange", change },
      }),
      propose: ({ request }, { applied }) => {
        const change = request.kind === "memberChange" ? request.change : undefined;
        if (change?.kind === "add") members.push({ ...change.member, clientUrls: [] });
        const at = members.findIndex(({ id }) => change?.kind === "promote" && id === change.id);
        if (at >= 0) members[at] = { ...(members[at] as Member), isLearner: false };
        applied({ kind: "members", members });
      },
    },
    members: () => members,
    isStrict: true,
    addsAsLearner,
    learnersMax: 1,
    checksLearnersAsVoters: isEtcd,
    isAuthEnabled: () => false,
    whenStored: async () => true,
    readsLinearizably: async ({ id }) =>
      states.get(id) === "stalled" ? new Promise(() => {}) : states.has(id),
    // Time passes only in a test that replaces this.
    timers: { after: () => () => {} },
    writeCheckMs: 1,
    commitEntry: async () => {},
    clock: { monotonicMs: () => NOW_MS, unixMs: () => NOW_MS },
    logger: silentLogger,
    activeSinceMs: (id) => {
      const state = states.get(id) ?? "unstarted";
      return state === "unstarted" ? undefined : sinceMs[state];
    },
    promoted: () => {},
    promoteAtLeader: async () => ({ kind: "refused", error: rpcErrors.timeout }),
    ...overrides,
  });
}

const { unhealthy, memberNotEnoughStarted: tooFew } = rpcErrors;

// As real etcd decides, but for learners beside a member that is gone.
test.each<[readonly State[], { learner?: object; voter?: object; removal?: object }]>([
  [[], { removal: tooFew }],
  [["healthy", "healthy"], {}],
  [["young", "young"], { learner: unhealthy, voter: unhealthy, removal: unhealthy }],
  [["healthy", "gone"], { voter: unhealthy, removal: unhealthy }],
  [["gone", "gone"], { learner: unhealthy, voter: unhealthy }],
  [["unstarted"], { learner: unhealthy, voter: tooFew }],
  [["healthy", "unstarted"], { voter: tooFew, removal: tooFew }],
  [["healthy", "healthy", "unstarted"], { removal: tooFew }],
])("beside voters that are %o, refused is %o", async (others, expected) => {
  const changes = changesOf(others);
  const urls = ["http://127.0.0.1:9"];
  const outcomes = {
    learner: await changes.add(urls, true),
    voter: await changes.add(urls, false),
    removal: await changes.remove(others.length === 0 ? 1n : 2n),
  };
  const refused = Object.entries(outcomes).flatMap(([change, outcome]) =>
    outcome.kind === "refused" ? [[change, outcome.error.message]] : [],
  );
  const texts = Object.entries(expected).map(([change, error]) => [
    change,
    "message" in error ? error.message : "",
  ]);
  expect(Object.fromEntries(refused)).toEqual(Object.fromEntries(texts));
});

test("new voters join as learners, one after the other, also while a member is gone", async () => {
  const changes = changesOf(["healthy", "gone"], true);
  const outcome = await changes.add(["http://127.0.0.1:9"], false);
  const members = outcome.kind === "members" ? outcome.members : [];
  expect(members.find(({ id }) => id === outcome.id)).toMatchObject({ isLearner: true, name: "" });
  expect(await changes.add(["http://127.0.0.1:10"], false)).toMatchObject({ error: unhealthy });
});

test.each([
  ["a voter after a learner", [true, false], [true, false]],
  ["a voter after a voter", [false, false], [true, false]],
  ["a learner after a voter", [false, true], [false, true]],
])("--max-learners does not prevent adding %s", async (_, asLearner, stored) => {
  const changes = changesOf(["healthy", "healthy"], true);
  await changes.add(["http://127.0.0.1:9"], asLearner[0] === true);
  const outcome = await changes.add(["http://127.0.0.1:10"], asLearner[1] === true);
  const members = outcome.kind === "members" ? outcome.members : [];
  expect(members.slice(3).map(({ isLearner }) => isLearner)).toEqual(stored);
});

test("a single member does not take a second new voter before the first has started", async () => {
  const changes = changesOf([], true);
  await changes.add(["http://127.0.0.1:9"], false);
  expect(await changes.add(["http://127.0.0.1:10"], false)).toMatchObject({ error: tooFew });
});

test.each<[readonly State[], boolean]>([
  [[], true],
  [["gone"], false],
  [["healthy", "gone"], false],
  [["healthy", "healthy", "gone"], true],
  [["healthy", "healthy", "healthy", "gone"], true],
  [["healthy", "healthy", "gone", "gone"], false],
])("called etcd, with other voters %o, adding is allowed: %s", async (others, isAllowed) => {
  for (const isLearner of [true, false]) {
    const outcome = await changesOf(others, false, true).add(["http://127.0.0.1:9"], isLearner);
    expect(outcome).toMatchObject(isAllowed ? { kind: "members" } : { error: unhealthy });
  }
});

test.each<[State[]]>([
  [["stalled", "healthy"]],
  [["gone", "stalled"]],
  [["healthy", "stalled", "healthy", "healthy"]],
])("the first of %j is removed without a wait for a stalled member", async (others) => {
  expect((await changesOf(others).remove(2n)).kind).toBe("members");
});

test("a removal needs a quorum of remaining voters that can write", async () => {
  const rejected = { kind: "refused", error: unhealthy };
  const after = (_: number, fire: () => void) => {
    const timer = setImmediate(fire);
    return () => clearImmediate(timer);
  };
  const beside = changesOf(["healthy", "stalled"], false, false, { timers: { after } });
  expect([await beside.remove(1n), await beside.remove(2n)]).toEqual([rejected, rejected]);
  const stalled = changesOf(["healthy", "healthy"], false, false, {
    whenStored: async () => false,
  });
  expect(await stalled.remove(2n)).toEqual(rejected);
  expect((await stalled.remove(1n)).kind).toBe("members");
  const unchecked = changesOf(["healthy", "stalled"], false, false, { isStrict: false });
  expect((await unchecked.remove(2n)).kind).toBe("members");
});

test("a removal finds a stalled voter that has had nothing to write", async () => {
  let isIdle = true;
  const changes = changesOf(["healthy", "healthy"], false, false, {
    commitEntry: async () => {
      isIdle = false;
    },
    readsLinearizably: async () => isIdle,
  });
  expect(await changes.remove(2n)).toEqual({ kind: "refused", error: unhealthy });
});

test.each([
  [true, 0, true],
  [true, 1, false],
  [false, 0, false],
])(
  "with --add-as-learner %s and %i places for learners, a second voter is rejected: %s",
  async (addsAsLearner, learnersMax, isRejected) => {
    const changes = changesOf([], addsAsLearner, false, { learnersMax });
    const outcome = await changes.add(["http://a:1"], false);
    expect(outcome.kind === "refused").toBe(isRejected);
  },
);
