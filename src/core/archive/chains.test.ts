// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import * as fc from "fast-check";
import { expect, test } from "vitest";
import {
  type Base,
  chainStart,
  expiredSegments,
  gapsOf,
  type Segment,
  SegmentIndex,
  TimeMarks,
  withWindows,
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
  expect(withWindows([base(10)], segments)[0]?.window.revision).toBe(revision);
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

const anyIndex = fc.integer({ min: 1, max: 30 });
const anySegments = fc
  .array(
    fc.tuple(
      anyIndex,
      fc.nat(12),
      fc.constantFrom<Partial<Segment>>(
        {},
        {},
        { revision: 0 },
        { revision: 15 },
        { timeline: "2" },
      ),
    ),
    { maxLength: 30, size: "max" },
  )
  .map((all) =>
    all
      .sort(([a], [b]) => a - b)
      .map(([first, more, change]) => segment(first, first + more, change)),
  );

test("the index finds the same segments as a search of all", async () => {
  await fc.assert(
    fc.property(anySegments, anyIndex, fc.nat(5), (segments, first, more) => {
      expect([...new SegmentIndex(segments).overlapping(first, first + more)]).toEqual(
        segments.filter((each) => each.lastIndex >= first && each.firstIndex <= first + more),
      );
    }),
  );
});

test("the window of a backup does not depend on the other backups", async () => {
  const anyBase = fc
    .tuple(anyIndex, fc.nat(2))
    .map(([index, lag]) => base(index, { revision: index - lag }));
  await fc.assert(
    fc.property(anySegments, fc.array(anyBase), (segments, bases) => {
      expect(withWindows(bases, segments)).toEqual(
        bases.flatMap((one) => withWindows([one], segments)),
      );
    }),
  );
});

test.each([
  ["one chain", false],
  ["a gap before each", true],
])("the windows of a year's daily backups with %s visit a segment a few times", (_, hasGaps) => {
  let visits = 0;
  const segments = Array.from({ length: 3650 }, (_, at) => ({
    ...segment(at + 1, at + 1),
    get lastIndex() {
      visits++;
      return at + 1;
    },
  })).filter((_, at) => !hasGaps || at % 10 < 9);
  const bases = Array.from({ length: 365 }, (_, at) => base(10 * at));
  expect(withWindows(bases, segments)[0]?.window.index).toBe(hasGaps ? 9 : 3650);
  expect(visits).toBeLessThan(5 * segments.length);
});
