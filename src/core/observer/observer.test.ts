// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { type Comparison, compareHashes, newEvidence, withComparison } from "./evidence.ts";
import { comparisonDelayMs, snapshotPauseMs } from "./limits.ts";
import { RestorableTime } from "./restorable-time.ts";

test.each([
  [[], "not_made", []],
  [[1, 1, 1], "equal", []],
  [[2, 2, 2], "different", []],
  [[1, 2, 1], "equal", ["n2"]],
  [[1, 2, 2], "different", ["n1"]],
  [[2, 1], "equal", ["n1"]],
])("an observer with the hash 1 beside voters with %j: %s, odd are %j", (hashes, result, odd) => {
  const voters = hashes.map((hash, at) => ({ name: `n${at + 1}`, hash }));
  expect(compareHashes(1, voters)).toEqual({ result, oddVoters: odd });
});

test("only revisions that were computed and compared count as equal, until a difference", () => {
  let evidence = { ...newEvidence(0), copiedRevision: 100 };
  const add = (result: Comparison["result"], revision: number) => {
    evidence = withComparison(evidence, { result, oddVoters: [] }, revision, revision * 10);
    return [
      evidence.equal.revisions,
      evidence.equal.untilMs - evidence.equal.sinceMs,
      evidence.differs,
    ];
  };
  expect(add("equal", 90)).toEqual([0, 900, false]);
  expect(add("equal", 130)).toEqual([30, 1300, false]);
  expect(add("not_made", 200)).toEqual([30, 1300, false]);
  expect(add("equal", 210)).toEqual([40, 1400, false]);
  expect(add("different", 220)).toEqual([0, 0, true]);
  expect(add("not_made", 230)).toEqual([0, 0, true]);
  expect(add("equal", 235)).toEqual([5, 50, false]);
  expect(evidence.comparisons).toEqual({ equal: 4, different: 1, not_made: 2 });
});

test("a time is restorable once a backup and the segments after it have its writes", () => {
  const time = new RestorableTime();
  for (const index of [10, 20, 30]) time.add({ index, unixMs: index * 100 });
  expect(time.update({ backupIndex: 0, chainStart: 1, chainEnd: 30 })).toBe(0);
  expect(time.update({ backupIndex: 12, chainStart: 14, chainEnd: 30 })).toBe(1000);
  expect(time.update({ backupIndex: 13, chainStart: 14, chainEnd: 29 })).toBe(2000);
  expect(time.update({ backupIndex: 13, chainStart: 14, chainEnd: 99 })).toBe(3000);
});

test("pauses and delays grow up to an hour", () => {
  expect([0, 1, 2, 3, 1000].map(snapshotPauseMs)).toEqual([0, 10_000, 60_000, 360_000, 3_600_000]);
  expect([0, 1, 9].map((scans) => comparisonDelayMs(0, 0, scans))).toEqual([
    5000, 20_000, 3_600_000,
  ]);
  expect(comparisonDelayMs(1e9, 1e6, 0)).toBeLessThan(10_000);
});
