// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import type { Timers } from "../base/contracts/timers.ts";
import { withSharedIntervals } from "./shared-intervals.ts";

function shared() {
  const intervals = new Map<() => void, number>();
  let nowMs = 0;
  const every: Timers["every"] = (ms, run) => {
    intervals.set(run, ms);
    return () => void intervals.delete(run);
  };
  const clock = { monotonicMs: () => nowMs, unixMs: () => 0 };
  const timers = withSharedIntervals({ every } as Timers, clock);
  /** The times at which a new job runs. */
  const runsOf = (ms: number): number[] => {
    const times: number[] = [];
    timers.every(ms, () => times.push(nowMs));
    return times;
  };
  const wakeAt = (...times: readonly number[]): void => {
    for (nowMs of times) for (const run of intervals.keys()) run();
  };
  return { timers, intervals, runsOf, wakeAt };
}

test("short multiples of 100 ms share one timer, which ends with the last of them", () => {
  const { timers, intervals } = shared();
  const cancels = [100, 500, 5000].map((ms) => timers.every(ms, () => {}));
  for (const ms of [50, 250, 10_000]) timers.every(ms, () => {});
  expect([...intervals.values()]).toEqual([100, 50, 250, 10_000]);
  for (const cancel of [...cancels, ...cancels]) cancel();
  expect([...intervals.values()]).toEqual([50, 250, 10_000]);
});

test("uneven wake-ups make no job miss its turn", () => {
  const { runsOf, wakeAt } = shared();
  const [tick, job] = [runsOf(100), runsOf(300)];
  wakeAt(100, 200, 299, 460, 500, 598);
  expect(tick).toEqual([100, 200, 299, 460, 500, 598]);
  expect(job).toEqual([299, 598]);
});

test("in a busy process, a job does not wait for a number of wake-ups", () => {
  const { runsOf, wakeAt } = shared();
  const job = runsOf(500);
  wakeAt(700, 1400, 1500);
  expect(job).toEqual([700, 1400]);
});

test("a job that an earlier one has cancelled does not run", () => {
  const { timers, wakeAt } = shared();
  const runs: string[] = [];
  timers.every(100, () => cancel());
  const cancel = timers.every(100, () => runs.push("cancelled"));
  wakeAt(100);
  expect(runs).toEqual([]);
});

test("the tick runs before a job that was started earlier", () => {
  const { timers, wakeAt } = shared();
  const runs: number[] = [];
  for (const ms of [200, 100]) timers.every(ms, () => runs.push(ms));
  wakeAt(200);
  expect(runs).toEqual([100, 200]);
});
