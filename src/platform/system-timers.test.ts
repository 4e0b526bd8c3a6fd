// SPDX-License-Identifier: Apache-2.0

import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { systemTimers } from "./system-timers.ts";

const DAY_MS = 86_400_000;

beforeEach(() => {
  vi.useFakeTimers();
});
afterEach(() => {
  vi.useRealTimers();
});

test("what comes in 60 days comes neither at once nor earlier", () => {
  const run = vi.fn();
  systemTimers.after(60 * DAY_MS, run);
  vi.advanceTimersByTime(60 * DAY_MS - 1);
  expect(run).not.toHaveBeenCalled();
  vi.advanceTimersByTime(1);
  expect(run).toHaveBeenCalledOnce();
});

test("it can be taken back at any time", () => {
  const run = vi.fn();
  const cancel = systemTimers.after(60 * DAY_MS, run);
  vi.advanceTimersByTime(50 * DAY_MS);
  cancel();
  vi.advanceTimersByTime(50 * DAY_MS);
  expect(run).not.toHaveBeenCalled();
});

test("what comes every 60 days comes no more often, until its own run cancels it", () => {
  const run = vi.fn();
  const cancel = systemTimers.every(60 * DAY_MS, run);
  vi.advanceTimersByTime(120 * DAY_MS - 1);
  expect(run).toHaveBeenCalledOnce();
  run.mockImplementation(cancel);
  vi.advanceTimersByTime(365 * DAY_MS);
  expect(run).toHaveBeenCalledTimes(2);
});
