// SPDX-License-Identifier: Apache-2.0
// @module-tag release

import { expect, test } from "vitest";
import { balancedOrder, estimate, isLevel, mean, median, p99 } from "../statistics.ts";

const RUNS = 4000;
const TRUE_RATIO = 1.3;
const ROUNDS = 12;

/** Standard normal variates from a fixed seed. */
function normalNoise(): () => number {
  let state = 1;
  const uniform = () => {
    state = (state * 48_271) % 2_147_483_647;
    return state / 2_147_483_647;
  };
  return () => Math.sqrt(-2 * Math.log(uniform())) * Math.cos(2 * Math.PI * uniform());
}

/** The ratios of one start's rounds. All share the offset of their processes, and each resembles the last. */
function roundsOfStart(normal: () => number): number[] {
  const offset = 0.03 * normal();
  let noise = 0.08 * normal();
  return Array.from({ length: ROUNDS }, () => {
    noise = 0.6 * noise + 0.064 * normal();
    return TRUE_RATIO * Math.exp(offset + noise);
  });
}

/** The share of intervals that include the true ratio. */
function coverage(samples: () => number[]): number {
  const intervals = Array.from({ length: RUNS }, () => estimate(samples()));
  return mean(intervals.map((it) => Number(it && it.low <= TRUE_RATIO && TRUE_RATIO <= it.high)));
}

test.each([3, 4, 6, 7, 20])("19 of 20 intervals from %i starts include the truth", (length) => {
  const normal = normalNoise();
  const share = coverage(() => Array.from({ length }, () => mean(roundsOfStart(normal))));
  expect(share).toBeGreaterThan(0.935);
  expect(share).toBeLessThan(0.965);
});

test("intervals from the rounds of one start would be too narrow", () => {
  const normal = normalNoise();
  expect(coverage(() => roundsOfStart(normal))).toBeLessThan(0.7);
});

test("the interval is Student's, of the logarithms", () => {
  const { ratio = 0, low = 0, high = 0 } = estimate([1, 2, 3].map(Math.exp)) ?? {};
  expect([ratio, low, high].map((value) => Math.log(value).toFixed(3))).toEqual([
    "2.000",
    "-0.484",
    "4.484",
  ]);
});

test.each([[[1, 2]], [[1, 2, 0]], [[1, 2, Number.NaN]], [[1, 2, Number.POSITIVE_INFINITY]]])(
  "%j has no interval",
  (ratios) => expect(estimate(ratios)).toBeUndefined(),
);

test.each([
  [0.9, 1.1, true],
  [1.01, 1.1, false],
  [0.9, 0.99, false],
])("an interval from %d to %d is level: %s", (low, high, expected) => {
  expect(isLevel({ ratio: (low + high) / 2, low, high })).toBe(expected);
});

test("percentiles", () => {
  expect([median([3, 1, 20]), median([4, 1, 3, 20]), median([])]).toEqual([3, 3.5, Number.NaN]);
  expect(p99(Array.from({ length: 200 }, (_, at) => 200 - at))).toBe(198);
});

test("each server has every position equally often, and follows different servers", () => {
  const turns = (servers: string) =>
    Array.from({ length: 2 * servers.length }, (_, at) => balancedOrder([...servers], at).join(""));
  expect(turns("ab")).toEqual(["ab", "ba", "ba", "ab"]);
  expect(turns("abc")).toEqual(["abc", "bca", "cab", "cba", "acb", "bac"]);
});

test("a missing value leaves no median, wherever it is", () => {
  expect([median([Number.NaN, 1, 2]), median([1, 2, Number.NaN])]).toEqual([
    Number.NaN,
    Number.NaN,
  ]);
});
