// SPDX-License-Identifier: Apache-2.0
//
// The cases that the model in test/sim/startup does not have: learners, the time limit, old markers.
// Also the decisions that protect the last copy of a cluster's data.

import { expect, test } from "vitest";
import type { Member } from "../membership/index.ts";
import { type LocalData, needsWholeCheck, type StartupStep, startupStep } from "./index.ts";

const NOW = 100_000;
const EMPTY: LocalData = {
  state: "empty",
  identity: undefined,
  storedMemberIds: [],
  marker: undefined,
  rejoinedIds: [],
  hasBackups: false,
};
const MARKED: LocalData = { ...EMPTY, marker: { clusterId: 1n } };

function member(id: bigint, isLearner = false): Member {
  return { id, isLearner, name: `m${id}`, peerUrls: [`p${id}`], clientUrls: [`c${id}`] };
}

/** Voters 2 and 3 respond, and list these too. */
function step(local: LocalData, own: Member | undefined, ...more: Member[]): StartupStep {
  const members = [member(2n), member(3n), ...(own ? [own] : []), ...more];
  const report = {
    kind: "member",
    clusterId: 1n,
    members,
    own,
    isUnused: false,
    isOwnIdRemoved: false,
  } as const;
  const peers = ["2", "3"].map((id) => ({ ...report, name: `m${id}`, urls: [`p${id}`] }));
  return startupStep({ local, peers, initial: undefined, learnersMax: 1, unixSeconds: NOW });
}

const waits = (text: string) => ({ kind: "wait", reason: expect.stringContaining(text) });

test("a permanent learner does not prevent a rejoin", () => {
  expect(step(EMPTY, member(1n), member(4n, true))).toMatchObject({ kind: "remove", id: 1n });
  expect(step(MARKED, undefined, member(4n, true))).toMatchObject({
    kind: "add",
    isLearner: false,
  });
  expect(step(MARKED, undefined)).toMatchObject({ kind: "add", isLearner: true });
});

test("a rejoin neither adds a stranger nor makes a learner a voter", () => {
  expect(step(EMPTY, undefined)).toEqual(waits("does not list this member"));
  expect(step({ ...EMPTY, marker: { clusterId: 2n } }, undefined)).toEqual(
    waits("does not list this member"),
  );
  expect(step(EMPTY, member(1n, true))).toEqual(waits("a learner does not rejoin"));
});

test("a reported corruption is checked locally only while the others are no quorum", () => {
  const reported: LocalData = { ...EMPTY, state: "incomplete", isUnchecked: true };
  const peers = ["2", "3"].map((id) => ({ kind: "starting", name: id, urls: [id] }) as const);
  const view = { peers, initial: undefined, learnersMax: 1, unixSeconds: NOW };
  expect(startupStep({ ...view, local: reported })).toEqual({ kind: "resume" });
  expect(startupStep({ ...view, local: { ...reported, isUnchecked: false } }).kind).toBe("wait");
  expect(step(reported, member(1n)).kind).toBe("remove");
  expect(step(reported, joined(NOW))).toEqual(waits("check its disk"));
});

const joined = (seconds: number) => member((0xacceden << 40n) | (BigInt(seconds) << 16n));

test("a member rejoins three times a day at most", () => {
  const after = (...ages: number[]): StartupStep => {
    const rejoinedIds = ages.map((age) => joined(NOW - age).id);
    return step({ ...EMPTY, state: "incomplete", rejoinedIds }, joined(NOW - 1000));
  };
  expect(after(2000, 1000).kind).toBe("remove");
  expect(after(86_399, 2000, 1000)).toEqual(waits("replace its disk"));
  expect(after(86_400, 2000, 1000).kind).toBe("remove");
});

test("a member that has just joined reports a lost quorum, and promises no rejoin", () => {
  expect(step(EMPTY, joined(NOW - 1), member(4n))).toEqual(waits("2 of the 3 other voters"));
});

test("a small store is checked after each crash, and a large one after three", () => {
  const checks = (bytes: number) => [0, 1, 2, 3].map((crashes) => needsWholeCheck(crashes, bytes));
  expect(checks(1 << 20)).toEqual([false, true, true, true]);
  expect(checks(1 << 30)).toEqual([false, false, false, true]);
});

test("a member that has just joined waits before it rejoins", () => {
  expect(step(EMPTY, joined(NOW - 599))).toEqual(waits("check its disk"));
  expect(step(EMPTY, joined(NOW - 600)).kind).toBe("remove");
});

test("with the marker of an earlier release, the store's members identify the cluster", () => {
  const local: LocalData = { ...EMPTY, state: "incomplete", marker: { clusterId: undefined } };
  expect(step({ ...local, storedMemberIds: [1n, 2n, 3n] }, undefined).kind).toBe("add");
  expect(step({ ...local, storedMemberIds: [7n, 8n, 9n] }, member(1n))).toEqual(
    waits("local data to another"),
  );
});

test("local data is not exchanged for that of another cluster", () => {
  const stepWith = (clusterId: bigint) =>
    step({ ...EMPTY, state: "incomplete", identity: { clusterId, memberId: 1n } }, member(1n));
  expect(stepWith(1n).kind).toBe("remove");
  expect(stepWith(2n)).toEqual(waits("local data to another"));
});

test("a member does not choose between two clusters that list it", () => {
  const own = member(1n);
  const peersOf = (clusterId: bigint, others: Member[]) =>
    others.map(({ name, peerUrls: urls }) => ({
      kind: "member" as const,
      name,
      urls,
      clusterId,
      own,
      members: [own, ...others],
      isUnused: false,
      isOwnIdRemoved: false,
    }));
  const peers = [
    ...peersOf(1n, [member(2n), member(3n)]),
    ...peersOf(2n, [member(4n), member(5n)]),
  ];
  const view = { local: EMPTY, peers, initial: undefined, learnersMax: 1, unixSeconds: NOW };
  expect(startupStep(view)).toEqual(waits("two clusters list this member"));
});

test.each([
  [false, { kind: "bootstrap", clusterId: 9n }],
  [true, waits("has backups of an earlier cluster")],
  ["unknown", waits("does not respond")],
] as const)("an empty cluster is created only without backups: %s", (hasBackups, expected) => {
  const initial = { ownId: 1n, memberIds: [1n], isCoordinator: true, announcedId: 9n };
  const view = { peers: [], initial, learnersMax: 1, unixSeconds: NOW };
  expect(startupStep({ ...view, local: { ...EMPTY, hasBackups } })).toEqual(expected);
});

/** Voters 2 and 3 of the cluster in which the asking member is listed as 1, with what each reports. */
function stepBeside(local: LocalData, ownId: bigint | undefined, ...evidence: object[]) {
  const members = [1n, 2n, 3n].map((id) => member(id));
  const report = {
    clusterId: 1n,
    members,
    own: members[0],
    isUnused: false,
    isOwnIdRemoved: false,
  };
  const peers = evidence.map((each, at) => ({
    kind: "member" as const,
    name: `m${at + 2}`,
    urls: [`p${at + 2}`],
    ...report,
    ...each,
  }));
  const flags = { memberIds: [], isCoordinator: false, announcedId: undefined };
  const initial = ownId === undefined ? undefined : { ...flags, ownId };
  return startupStep({ local, peers, initial, learnersMax: 1, unixSeconds: NOW });
}

test("another token stops only a member that nothing else ties to the cluster", () => {
  const [other, same] = [{ hasSameToken: false }, { hasSameToken: true }];
  expect(stepBeside(EMPTY, 9n, other, {})).toEqual(waits("another --initial-cluster-token"));
  const admitted = [
    stepBeside(EMPTY, 9n, other, same),
    stepBeside(EMPTY, 9n, {}, {}),
    stepBeside(EMPTY, 1n, other, other),
    stepBeside(EMPTY, undefined, other, other),
  ];
  expect(admitted.map(({ kind }) => kind)).toEqual(["remove", "remove", "remove", "remove"]);
});

test("a copy of a running member's directory waits, and a restart does not", () => {
  const local: LocalData = { ...EMPTY, state: "intact", identity: { clusterId: 1n, memberId: 1n } };
  expect(stepBeside(local, undefined, { memberId: 1n }, {})).toEqual(waits("is a copy"));
  // The peers of a machine that has just rebooted may not have noticed that yet.
  expect(stepBeside(local, undefined, { memberId: 2n, connectedIds: [1n] }, {}).kind).toBe(
    "resume",
  );
});
