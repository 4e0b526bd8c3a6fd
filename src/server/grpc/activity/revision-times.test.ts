// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { SimClock } from "../../../../test/support/harness/sim-clock.ts";
import { RevisionTimes } from "./revision-times.ts";

const START = 1_700_000_000_000;
const DAY_SECONDS = 24 * 60 * 60;

function started(revision: number) {
  const clock = new SimClock(START);
  const times = new RevisionTimes(clock);
  times.begin(revision);
  const reach = (later: number, reached: number): void => {
    clock.advance(later);
    times.reached(reached);
  };
  return { clock, times, reach };
}

test("a revision has the second in which it came, and a time what was the latest before it", () => {
  const { times, reach } = started(10);
  reach(5200, 12);
  reach(300, 15);
  reach(4000, 16);
  expect([10, 11, 12, 15, 16, 17].map((revision) => times.timeOf(revision))).toEqual([
    ...[0, START + 5000, START + 5000, START + 5000, START + 9000, 0],
  ]);
  const at = [-1, 0, 5999, 6000, 9999, 10_000, 99_000];
  expect(at.map((ms) => times.revisionAt(START + ms))).toEqual([0, 10, 10, 15, 15, 16, 16]);
});

test("what reached the member before it had caught up is not known", () => {
  const clock = new SimClock(START);
  const times = new RevisionTimes(clock);
  times.reached(5);
  clock.advance(3000);
  times.begin(8);
  expect([times.timeOf(5), times.timeOf(8), times.revisionAt(START)]).toEqual([0, 0, 0]);
  expect(times.sinceMs).toBe(START + 3000);
});

test("a clock that is set back does not disturb the order", () => {
  const { clock, times, reach } = started(1);
  reach(60_000, 2);
  clock.jumpTo(START + 10_000);
  reach(1000, 3);
  expect([times.timeOf(2), times.timeOf(3)]).toEqual([START + 60_000, START + 60_000]);
});

test("a day of writes is kept; then the oldest make room, and it says so", () => {
  const { times, reach } = started(0);
  for (let revision = 1; revision <= DAY_SECONDS; revision++) reach(1000, revision);
  expect(times.sinceMs).toBe(START);
  expect(times.timeOf(1)).toBe(START + 1000);
  reach(1000, DAY_SECONDS + 1);
  const { sinceMs } = times;
  expect(sinceMs).toBeGreaterThan(START);
  expect([times.timeOf(1), times.revisionAt(sinceMs - 1)]).toEqual([0, 0]);
  const oldest = times.revisionAt(sinceMs);
  expect(times.timeOf(oldest + 1)).toBe(sinceMs);
  expect(times.timeOf(DAY_SECONDS + 1)).toBe(START + 1000 * (DAY_SECONDS + 1));
});

test("a time in an absence lies before the revisions that came while the member was behind", () => {
  const clock = new SimClock();
  let isBehind = false;
  const times = new RevisionTimes(clock, () => isBehind);
  const beganMs = clock.unixMs();
  times.begin(1);
  for (const revision of [2, 50, 90, 91]) {
    clock.advance(10_000);
    isBehind = revision % 10 === 0;
    times.reached(revision);
  }
  const range = (ms: number) => [
    times.revisionAt(beganMs + ms),
    times.latestRevisionAt(beganMs + ms),
  ];
  expect([5000, 15_000, 35_000].map(range)).toEqual([
    [1, 1],
    [2, 90],
    [90, 90],
  ]);
});
