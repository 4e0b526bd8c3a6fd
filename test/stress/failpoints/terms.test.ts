// SPDX-License-Identifier: Apache-2.0
// @module-tag chaos

import { expect, test } from "vitest";
import { parseTerms, Step, takeTurn } from "./terms.ts";

function turns(text: string, count: number, random = 0.5): (readonly [number, number])[] {
  const steps = Int32Array.from([...(parseTerms(text) ?? []), Step.end, 0]);
  return Array.from({ length: count }, () => takeTurn(steps, () => random));
}

test("terms follow each other as their counts end", () => {
  expect(turns('1*sleep(100)->2*sleep("1.5s")->panic', 5)).toEqual([
    [Step.sleep, 100],
    [Step.sleep, 1500],
    [Step.sleep, 1500],
    [Step.panic, 0],
    [Step.panic, 0],
  ]);
  expect(turns('1*return("a->b")', 2)).toEqual([
    [Step.nothing, 0],
    [Step.end, 0],
  ]);
});

test("a chance is taken before a count that stands behind it", () => {
  expect(turns("50.1%1*panic->off", 2)).toEqual([
    [Step.panic, 0],
    [Step.nothing, 0],
  ]);
  expect(turns("49.9%1*panic->off", 1)).toEqual([[Step.nothing, 0]]);
});

test.each(["", "panick", "panic->", "3panic", "sleep", "sleep(true)", 'sleep("1x")', "off panic"])(
  "%j is none",
  (text) => {
    expect(parseTerms(text)).toBeUndefined();
  },
);
