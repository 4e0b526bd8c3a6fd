// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import {
  type Base,
  chainStart,
  expiredSegments,
  gapsOf,
  type Segment,
  TimeMarks,
  windowOf,
} from "./index.ts";

/** Each entry is a put, and takes a millisecond. */
function segment(firstIndex: number, lastIndex: number, change: Partial<Segment> = {}): Segment {
  const ids = { timeline: "1", memberId: 1n, fingerprint: 1 };
  return { ...ids, firstIndex, lastIndex, revision: lastIndex, unixMs: lastIndex, ...change };
}

const base = (index: number, change: Partial<Base> = {}): Base => ({
  ...{ timeline: "1", index, revision: index, unixMs: index },
  ...change,
});

test.each([
  ["no segments", [], 10],
  ["adjacent and overlapping ones", [segment(5, 12), segment(11, 20), segment(21, 30)], 30],
  ["a gap", [segment(5, 12), segment(14, 20)], 12],
  ["another timeline's", [segment(11, 20, { timeline: "1.2.a" })], 10],
  ["a revision that the entries cannot reach", [segment(11, 20, { revision: 21 })], 10],
  ["a revision that went back", [segment(11, 20, { revision: 9 })], 10],
  ["an unknown revision at the end", [segment(11, 20), segment(21, 30, { revision: 0 })], 20],
  ["an unknown revision before", [segment(11, 20, { revision: 0 }), segment(21, 30)], 30],
])("the window of a backup with %s", (_, segments, revision) => {
  expect(windowOf(base(10), segments).revision).toBe(revision);
});

test("a chain starts after the last gap", () => {
  const segments = [segment(1, 5), segment(8, 9), segment(10, 20)];
  expect(chainStart(segment(10, 20), segments)).toBe(8);
});

test("retention keeps every window, and only what some backup needs", () => {
  const segments = Array.from({ length: 10 }, (_, at) => segment(10 * at + 1, 10 * at + 10));
  const expired = (...kept: Base[]) =>
    expiredSegments(segments, kept).map((each) => each.lastIndex);
  expect(expired()).toEqual([]);
  expect(expired(base(30), base(75))).toEqual([10, 20]);
  expect(expired(base(30, { unixMs: 0 }))).toEqual([10, 20]);
});

test("marks are bounded, and the newest stays", () => {
  const marks = new TimeMarks();
  for (let index = 1; index <= 200_000; index++) marks.add({ index, revision: 1, unixMs: index });
  expect(marks.all.length).toBeLessThanOrEqual(65_536);
  expect(marks.take(200_000).at(-1)?.index).toBe(200_000);
  expect(marks.all).toEqual([]);
});

test.each([
  ["a hole between segments", [segment(5, 12), segment(28, 40)], [[13, 29]]],
  ["a hole that another member fills", [segment(5, 12), segment(9, 29), segment(28, 40)], []],
  ["an archive that was enabled later", [segment(28, 40)], []],
  ["a backup whose segment is not written yet", [segment(5, 12)], []],
])("the gaps with %s", (_, segments, expected) => {
  const gaps = gapsOf([base(30), base(10)], segments);
  expect(gaps.map(({ firstRevision, lastRevision }) => [firstRevision, lastRevision])).toEqual(
    expected,
  );
});

test("a mark that replaces a late or much earlier one is late", () => {
  const marks = new TimeMarks();
  marks.add({ index: 1, revision: 1, unixMs: 5000, earliestMs: 0 });
  for (let index = 2; index < 70_000; index++)
    marks.add({ index, revision: 1, unixMs: 5000 * (index - 1) });
  expect(marks.all.slice(0, 2)).toMatchObject([
    { index: 2, earliestMs: 0 },
    { index: 4, earliestMs: 10_000 },
  ]);
});
