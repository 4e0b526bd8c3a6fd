// SPDX-License-Identifier: Apache-2.0

import { expect, onTestFinished, test, vi } from "vitest";
import { systemTimers } from "../../platform/system-timers.ts";
import { AppendMonitor } from "./append-monitor.ts";

const BLOCKED = {
  ...{ term: 1, leader: 2n, isLeader: false, committedIndex: 5, appliedIndex: 5 },
  timeoutAtMs: 1 as number | undefined,
  servesReads: false,
  arrivedBytes: 7,
};

/** A follower whose stream of appends from member 2 has just timed out. */
function follower() {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const state = { ...BLOCKED };
  const [blocked, log] = [vi.fn(), vi.fn()];
  const { stop } = new AppendMonitor({
    replica: { status: () => state, read: (waiter) => state.servesReads && waiter.serve() },
    appendTimeoutAtMs: (id) => (id === 2n ? state.timeoutAtMs : undefined),
    arrivedBytes: () => state.arrivedBytes,
    blocked,
    timers: systemTimers,
    logger: { enabled: () => true, log },
  });
  onTestFinished(stop);
  return { state, blocked, log };
}

test("blocked appends are reported after two seconds, then with each check, and logged once", () => {
  const { state, blocked, log } = follower();
  vi.advanceTimersByTime(2000);
  expect(blocked).not.toHaveBeenCalled();
  vi.advanceTimersByTime(500);
  expect(blocked).toHaveBeenCalledOnce();
  state.timeoutAtMs = 2;
  vi.advanceTimersByTime(1000);
  expect(blocked).toHaveBeenCalledTimes(3);
  expect(log).toHaveBeenCalledOnce();
});

test.each([
  ["no entry is missing", { servesReads: true }],
  ["entries arrive", { committedIndex: 6, appliedIndex: 6 }],
  ["it has entries to apply", { appliedIndex: 4 }],
  ["the stream of heartbeats is lost too", { timeoutAtMs: undefined }],
  ["another member leads", { leader: 3n }],
])("a follower reports nothing if %s", (_, change) => {
  const { state, blocked } = follower();
  vi.advanceTimersByTime(1000);
  Object.assign(state, change);
  vi.advanceTimersByTime(10_000);
  expect(blocked).not.toHaveBeenCalled();
});

test("after a successful read, only another timeout counts", () => {
  const { state, blocked } = follower();
  state.servesReads = true;
  vi.advanceTimersByTime(500);
  state.servesReads = false;
  vi.advanceTimersByTime(10_000);
  expect(blocked).not.toHaveBeenCalled();
  state.timeoutAtMs = 2;
  vi.advanceTimersByTime(2500);
  expect(blocked).toHaveBeenCalledOnce();
});

test("the wait begins again whenever bytes arrive", () => {
  const { state, blocked } = follower();
  for (let step = 0; step < 10; step++) {
    state.arrivedBytes += 1000;
    vi.advanceTimersByTime(2000);
  }
  expect(blocked).not.toHaveBeenCalled();
  vi.advanceTimersByTime(500);
  expect(blocked).toHaveBeenCalledOnce();
});
