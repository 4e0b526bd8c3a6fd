// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { majorityOf } from "../../base/majority.ts";
import { type TerminationView, terminationStep } from "./termination.ts";

function subsets(size: number): number[][] {
  const all = Array.from({ length: size }, (_, ordinal) => ordinal);
  return Array.from({ length: 2 ** size }, (_, bits) => all.filter((at) => (bits >> at) & 1));
}

test.each([1, 2, 3, 4, 5])("of %i members, those that may stop leave a quorum", (members) => {
  const quorum = majorityOf(members);
  for (const ready of subsets(members).filter(({ length }) => length >= quorum)) {
    for (const terminating of subsets(members)) {
      const notTerminating = ready.filter((ordinal) => !terminating.includes(ordinal));
      const view = { members, ready, terminating, notTerminating, isOutsideQuorum: false };
      const stopping = terminating.filter((own) => terminationStep({ ...view, own }) === "stop");
      if (terminating.includes(0) && notTerminating.length === 0) {
        expect(stopping).toEqual(terminating);
        continue;
      }
      // No pod waits without need, so each pod that returns lets another one stop.
      const staying = ready.filter((ordinal) => !stopping.includes(ordinal));
      expect(staying).toHaveLength(Math.max(quorum, notTerminating.length));
    }
  }
});

test.each<[string, string, Partial<TerminationView>]>([
  ["all respond", "stop", {}],
  ["no other member responds", "wait", { ready: [1] }],
  ["no other member responds to pod 0", "wait", { own: 0, ready: [0], terminating: [0] }],
  ["a higher pod may be terminating", "wait", { notTerminating: [0] }],
  ["one of three voters is down beside a learner", "wait", { members: 4, ready: [0, 1] }],
  ["only its own server does not respond", "stop", { ready: [0, 2] }],
  ["no server responds", "unknown", { ready: [] }],
  ["its server has no leader", "no quorum", { ready: [], isOutsideQuorum: true }],
])("if %s, the step is %s", (_, step, change) => {
  const pods = { ready: [0, 1, 2], terminating: [1], notTerminating: [0, 2] };
  const view = { own: 1, members: 3, isOutsideQuorum: false, ...pods };
  expect(terminationStep({ ...view, ...change })).toBe(step);
});
