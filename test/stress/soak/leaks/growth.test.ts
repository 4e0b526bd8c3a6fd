// SPDX-License-Identifier: Apache-2.0
// @module-tag chaos

import { expect, test } from "vitest";
import { type Figure, growthOf, leaksOf, MIB, type Usage } from "./growth.ts";

const FREQUENT = { events: 1000, cachedObjects: 10, yearly: 3_000_000 };
const RARE = { ...FREQUENT, yearly: 1000 };

function windowOf(figure: Figure, values: readonly number[], repetitions = FREQUENT) {
  return growthOf(
    values.map((value) => new Map([[1, { heap: 0, [figure]: value }]])),
    repetitions,
  );
}

test.each(["heap", "native"] as const)("%s memory may grow by 32 MiB a year", (figure) => {
  expect(leaksOf([windowOf(figure, [0, 50_000, 100_000])])).toEqual([[figure, 100]]);
  expect(leaksOf([windowOf(figure, [0, 16 * MIB, 32 * MIB], RARE)])).toEqual([]);
  expect(leaksOf([windowOf(figure, [0, 16 * MIB, 33 * MIB], RARE)])).toHaveLength(1);
});

test.each([
  "timers",
  "descriptors",
  "threads",
  "children",
  "mappings",
  "files",
  "series",
  "readers",
] as const)("%s must not grow, however rare the event is", (figure) => {
  expect(leaksOf([windowOf(figure, [10, 15, 20], RARE)])).toEqual([[figure, 0.01]]);
});

test("variation is no leak, but raises the bound", () => {
  const growth = windowOf("native", [0, 90 * MIB, 40 * MIB], RARE);
  expect(leaksOf([growth])).toEqual([]);
  expect(growth.yearlyBytesBound).toBeGreaterThan(90 * MIB);
});

test("native memory that the caches of pages can hold is a leak only if it grows fast", () => {
  const sample = (native: number) => new Map([[1, { heap: 0, native, cacheable: MIB }]]);
  const leaks = (bytes: number, events: number) =>
    leaksOf([growthOf([sample(0), sample(bytes)], { ...FREQUENT, events })]).length;
  expect([leaks(MIB, 30_000), leaks(2 * MIB, 30_000), leaks(MIB, 10_000)]).toEqual([0, 1, 1]);
});

test("the objects of cached pages are no leak, but take at most about 8 bytes for each event", () => {
  const sample = (heap: number, cacheable: number) => new Map([[1, { heap, cacheable }]]);
  const leaks = (bytes: number, cacheable: number) =>
    leaksOf([growthOf([sample(0, cacheable), sample(bytes, cacheable)], FREQUENT)]).length;
  expect([leaks(40_000, MIB), leaks(42_000, MIB), leaks(40_000, 0)]).toEqual([0, 1, 1]);
});

test("a leak that begins after the first window is found", () => {
  const [timers, heap] = [windowOf("timers", [0, 10]), windowOf("heap", [0, MIB])];
  expect(leaksOf([timers, heap, heap]).map(([figure]) => figure)).toEqual(["heap"]);
});

test("objects decide only where the bytes are not resolved", () => {
  expect(leaksOf([windowOf("objects", [0, 500, 1000])])).toEqual([["objects", 1]]);
  expect(leaksOf([windowOf("objects", [0, 500, 1000], RARE)])).toEqual([]);
});

test("a cache that has filled is no leak, unlike a table that doubles", () => {
  const first = windowOf("heap", [MIB, MIB, 2 * MIB]);
  expect(leaksOf([first, windowOf("heap", [2 * MIB, 2 * MIB, 2 * MIB])])).toEqual([]);
  expect(leaksOf([first, windowOf("heap", [2 * MIB, 2 * MIB, 4 * MIB])])).toHaveLength(1);
});

test("a child counts if it lives through the window", () => {
  const sample = (pid: number, usage: Usage) =>
    new Map<number, Usage>([[1, { heap: 0 }]]).set(pid, usage);
  const first = sample(2, { heap: 0 });
  expect(growthOf([first, sample(2, { heap: 5000 })], RARE).bytesPerEvent).toBe(5);
  expect(growthOf([first, sample(3, { heap: 5000 })], RARE).bytesPerEvent).toBe(0);
});
