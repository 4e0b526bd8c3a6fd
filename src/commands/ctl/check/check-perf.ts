// SPDX-License-Identifier: Apache-2.0

import { errorLines } from "./check-load.ts";
import type { LoadReport } from "./put-load.ts";

const THROUGHPUT_SHARE_MIN = 0.9;

const SLOWEST_SECONDS_MAX = 0.5;

const DEVIATION_SECONDS_MAX = 0.1;

/** The evaluation of the figures as output lines. */
export function perfVerdict(
  report: LoadReport,
  perSecond: number,
): { readonly lines: readonly string[]; readonly passed: boolean } {
  const rate = report.count / report.seconds;
  const fast = rate / perSecond > THROUGHPUT_SHARE_MIN;
  const shown = Math.floor(rate) + 1;
  const [slowest, deviation] = [report.slowest.toFixed(6), report.deviation.toFixed(6)];
  const slow = report.slowest > SLOWEST_SECONDS_MAX;
  const uneven = report.deviation > DEVIATION_SECONDS_MAX;
  const passed = report.errors.size === 0 && fast && !slow && !uneven;
  const lines = [
    ...errorLines(report),
    fast ? `PASS: Throughput is ${shown} writes/s` : `FAIL: Throughput too low: ${shown} writes/s`,
    slow ? `Slowest request took too long: ${slowest}s` : `PASS: Slowest request took ${slowest}s`,
    uneven ? `Stddev too high: ${deviation}s` : `PASS: Stddev is ${deviation}s`,
    passed ? "PASS" : "FAIL",
  ];
  return { lines, passed };
}
