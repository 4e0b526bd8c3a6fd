// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { majorityOf } from "../../base/majority.ts";
import { type TerminationState, type TerminationView, terminationStep } from "./termination.ts";

const HEALTHY: TerminationView = {
  own: 1,
  voters: 3,
  ready: [0, 1, 2],
  terminating: [1],
  notTerminating: [0, 2],
  isOutsideQuorum: false,
  fate: "unknown",
};

function subsets(size: number): number[][] {
  const all = Array.from({ length: size }, (_, ordinal) => ordinal);
  return Array.from({ length: 2 ** size }, (_, bits) => all.filter((at) => (bits >> at) & 1));
}

test.each([3, 4, 5])("of %i voters, those that ever stop leave a quorum", (voters) => {
  const quorum = majorityOf(voters);
  for (const ready of subsets(voters).filter(({ length }) => length >= quorum)) {
    for (const terminating of subsets(voters)) {
      const notTerminating = ready.filter((ordinal) => !terminating.includes(ordinal));
      const view = { ...HEALTHY, voters, ready, terminating, notTerminating };
      const stopping = terminating.filter((own) =>
        Number.isFinite(terminationStep({ ...view, own }).steadyMs),
      );
      // No pod waits without need, so each pod that returns lets another one stop.
      const staying = ready.filter((ordinal) => !stopping.includes(ordinal));
      expect(staying).toHaveLength(Math.max(quorum, notTerminating.length));
      expect(stopping).toEqual(
        expect.arrayContaining(terminating.filter((at) => !ready.includes(at))),
      );
    }
  }
});

const ALL_TERMINATING = { terminating: [0, 1, 2], notTerminating: [] };
const ALONE = { ready: [1], notTerminating: [] };

test.each<[string, TerminationState, Partial<TerminationView>]>([
  ["all respond", "replaceable", {}],
  ["it is the only voter", "replaceable", { ...ALONE, voters: 1 }],
  ["it is one of two voters", "needed", { voters: 2, ready: [0, 1] }],
  ["only its own server does not respond", "replaceable", { ready: [0, 2] }],
  ["a member is down", "needed", { ready: [0, 1] }],
  ["the other pods cannot be reached", "needed", ALONE],
  ["all pods are terminating", "needed", ALL_TERMINATING],
  ["all pods of a deleted StatefulSet are", "shutdown", { ...ALL_TERMINATING, fate: "deleted" }],
  ["the other pods were orphaned", "needed", { ready: [0, 1], fate: "deleted" }],
  ["its account was re-created", "needed", { ready: [0, 1], fate: "revoked" }],
  ["all terminate with rejected tokens", "needed", { ...ALL_TERMINATING, fate: "revoked" }],
  ["its account and the pods' names are gone", "shutdown", { ...ALONE, fate: "revoked" }],
  ["a higher pod is terminating too", "replaceable", { terminating: [1, 2], notTerminating: [0] }],
  ["a lower pod is terminating too", "needed", { terminating: [0, 1], notTerminating: [2] }],
  ["a higher pod does not say whether it stays", "needed", { notTerminating: [0] }],
  ["its server is slow and one other is ready", "needed", { ready: [0] }],
  ["no server responds", "needed", { ready: [] }],
  ["its server has no leader", "outside the quorum", { ready: [], isOutsideQuorum: true }],
])("if %s, the finding is %s", (_, finding, change) => {
  expect(terminationStep({ ...HEALTHY, ...change }).finding).toBe(finding);
});
