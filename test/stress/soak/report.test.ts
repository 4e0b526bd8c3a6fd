// SPDX-License-Identifier: Apache-2.0
// @module-tag chaos

import { describe, expect, test } from "vitest";
import { judge } from "./report.ts";
import type { SoakResult, SoakSample } from "./soak.ts";

/** Samples over ten minutes. */
function run(more: Partial<SoakResult> = {}): SoakResult {
  const samples = Array.from({ length: 120 }, (_, index): SoakSample => {
    const seconds = (index + 1) * 5;
    const loopDelayP99Ms = seconds === 300 ? 9 : 3;
    const rest = { requestsPerSecond: 1000, latencyP99Ms: 7, anonymousMib: 50, loopDelayP99Ms };
    return { seconds, residentMib: 100, ...rest };
  });
  const totals = {
    peakPerSecond: 1250,
    requests: 600_000,
    events: 1,
    renewals: 1,
    refused: 0,
    pageProblems: [],
  };
  return { ...totals, samples, ...more };
}

describe("a soak", () => {
  test("fails when a request was refused", () => {
    expect(judge(run()).isPassed).toBe(true);
    expect(judge(run({ refused: 1 })).isPassed).toBe(false);
  });

  test("tells what was asked for in words", () => {
    expect(judge(run()).lines).toEqual([
      "600000 requests, 1000 a second in the median; 1 events, 1 renewals, 0 refused",
      "request latency p99 7.0 ms in the median of 5 s",
      "event-loop delay p99 3.0 ms in the median minute, 9.0 ms in the worst",
    ]);
  });
});
