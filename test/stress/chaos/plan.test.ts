// SPDX-License-Identifier: Apache-2.0
// @module-tag chaos

import { expect, test } from "vitest";
import { faultKinds, type PlannedFault, planRounds } from "./plan.ts";

const ROUNDS = 500;

function rounds(seed: number, members = 5): (readonly PlannedFault[])[] {
  const plan = planRounds(seed, members, faultKinds);
  return Array.from({ length: ROUNDS }, () => plan.next().value);
}

test("a seed repeats its plan", () => {
  expect(rounds(7)).toEqual(rounds(7));
  expect(rounds(7)).not.toEqual(rounds(8));
});

test("every kind comes once before any comes again", () => {
  const kinds = rounds(1).flatMap((round) => round.map(({ kind }) => kind));
  for (let at = 0; at + faultKinds.length <= kinds.length; at += faultKinds.length) {
    expect(new Set(kinds.slice(at, at + faultKinds.length)).size).toBe(faultKinds.length);
  }
});

test("faults at the same time meet different members, and old and lost disks come alone", () => {
  for (const members of [3, 5]) {
    for (const round of rounds(2, members)) {
      const targets = round.flatMap((fault) => fault.targets);
      expect(new Set(targets).size).toBe(targets.length);
      const old = round.find(({ kind }) => ["old disk", "lost disk"].includes(kind));
      if (old !== undefined) expect([round.length, old.targets.length]).toEqual([1, 1]);
    }
  }
});
