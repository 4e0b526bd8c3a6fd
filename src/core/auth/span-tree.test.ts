// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { SeededRandom } from "../../../test/support/harness/seeded-random.ts";
import { type Span, SpanTree } from "./span-tree.ts";

const KEYS = [..."abcdefghij"];

function span(start: string, end?: string): Span {
  return { start: Buffer.from(start), end: end === undefined ? undefined : Buffer.from(end) };
}

test("a range is covered if each of its keys is", () => {
  const random = new SeededRandom(1);
  for (let run = 0; run < 200; run++) {
    const spans = Array.from({ length: random.intBelow(12) }, (): [number, number] => {
      const from = random.intBelow(KEYS.length);
      return [from, from + 1 + random.intBelow(3)];
    });
    const tree = new SpanTree(spans.map(([from, to]) => span(KEYS[from] ?? "", KEYS[to])));
    // The last key stands for all that follow it.
    const isCovered = KEYS.map((_, at) => spans.some(([from, to]) => from <= at && at < to));
    for (const [from, key] of KEYS.entries()) {
      for (let to = from + 1; to <= KEYS.length; to++) {
        const covered = isCovered.slice(from, to).every(Boolean);
        expect(tree.covers(span(key, KEYS[to])), `${spans} ${from} ${to}`).toBe(covered);
      }
    }
  }
});

// As genuine etcd answers: a column for each end, up to the key itself.
test("ranges that end before they start are covered where etcd says so", () => {
  const tree = new SpanTree([
    span("f", "h"),
    span("h", "i"),
    span("i", "j"),
    span("a", "d"),
    span("f", "i"),
  ]);
  const decisions = KEYS.slice(1).map((key, at) => {
    const ends = KEYS.slice(0, at + 1);
    return `${key} ${ends.map((end) => (tree.covers(span(key, end)) ? "Y" : ".")).join("")}`;
  });
  expect(decisions).toEqual([
    "b Y",
    "c YY",
    "d ...",
    "e ....",
    "f YYYYY",
    "g YYYYYY",
    "h YYYYYYY",
    "i ........",
    "j .........",
  ]);
});
