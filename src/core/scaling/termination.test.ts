// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { majorityOf } from "../../base/majority.ts";
import { terminationStep } from "./termination.ts";

function subsets(size: number): number[][] {
  const all = Array.from({ length: size }, (_, ordinal) => ordinal);
  return Array.from({ length: 2 ** size }, (_, bits) => all.filter((at) => (bits >> at) & 1));
}

test.each([1, 2, 3, 4, 5])("of %i members, those that may stop leave a quorum", (members) => {
  const quorum = majorityOf(members);
  for (const ready of subsets(members)) {
    for (const terminating of subsets(members)) {
      const stopping = terminating.filter(
        (own) => terminationStep({ own, members, ready, terminating }) !== "wait",
      );
      const isShutdown = [0, ...ready].every((ordinal) => terminating.includes(ordinal));
      // Half of the members are ready only if one of the others is a learner, and then they are a quorum.
      if (ready.length < members / 2 || isShutdown) {
        expect(stopping).toEqual(terminating);
        continue;
      }
      // No pod waits without need, so each pod that returns lets another one stop.
      const staying = ready.filter((ordinal) => !stopping.includes(ordinal));
      const untouched = ready.filter((ordinal) => !terminating.includes(ordinal));
      expect(staying).toHaveLength(Math.max(Math.min(quorum, ready.length), untouched.length));
    }
  }
});
