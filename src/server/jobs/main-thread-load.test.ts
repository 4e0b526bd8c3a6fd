// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { MainThreadLoad } from "./main-thread-load.ts";

function member(possibleThreads: number) {
  const state = { nowMs: 0, busyMs: 0, messages: 0, sample: () => {} };
  const lines: unknown[] = [];
  const every = (_ms: number, run: () => void) => {
    state.sample = run;
    return () => {};
  };
  const load = new MainThreadLoad({
    busyMs: () => state.busyMs,
    messages: () => state.messages,
    possibleThreads,
    clock: { monotonicMs: () => state.nowMs, unixMs: () => 0 },
    timers: { every, after: every, soon: (run) => every(0, run) },
    logger: { enabled: () => true, log: (_level, _caller, _text, fields) => lines.push(fields) },
  });
  const run = (seconds: number, ratio: number, messageRate: number): void => {
    for (let left = seconds; left > 0; left -= 10) {
      state.nowMs += 10_000;
      state.busyMs += 10_000 * ratio;
      state.messages += 10 * messageRate;
      state.sample();
    }
  };
  return { load, lines, run };
}

test("a busy minute is logged once, and the advice lasts as long as the load", () => {
  const { load, lines, run } = member(2);
  run(50, 0.8, 5000);
  expect([load.advisedThreads, lines]).toEqual([0, []]);
  run(10, 0.8, 5000);
  expect(load.advisedThreads).toBe(2);
  run(30, 0.2, 5000);
  expect([load.advisedThreads, load.busyRatio]).toEqual([0, expect.closeTo(0.5)]);
  run(120, 1, 5000);
  expect(load.advisedThreads).toBe(2);
  expect(lines).toEqual([
    { busy: "80%", fix: "restart with --client-threads=-1, which starts 2 here" },
  ]);
});

test.each([
  { name: "a thread with spare time", threads: 2, ratio: 0.5, messageRate: 5000 },
  { name: "a follower that has few clients", threads: 2, ratio: 0.9, messageRate: 10 },
  {
    name: "a member that has threads, or no room for any",
    threads: 0,
    ratio: 1,
    messageRate: 5000,
  },
])("no threads are advised for $name", ({ threads, ratio, messageRate }) => {
  const { load, lines, run } = member(threads);
  run(300, ratio, messageRate);
  expect([load.advisedThreads, load.busyRatio, lines]).toEqual([0, expect.closeTo(ratio), []]);
});
