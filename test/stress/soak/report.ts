// SPDX-License-Identifier: Apache-2.0

import type { SoakResult } from "./soak.ts";

export interface Verdict {
  readonly lines: readonly string[];
  readonly isPassed: boolean;
}

export function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  return sorted[Math.floor(sorted.length / 2)] ?? Number.NaN;
}

/** Describes the results of a run. */
export function judge(result: SoakResult): Verdict {
  const { samples, refused } = result;
  const rates = samples.map(({ requestsPerSecond }) => requestsPerSecond);
  const latencies = samples.map(({ latencyP99Ms }) => latencyP99Ms);
  const delays = samples.flatMap(({ loopDelayP99Ms }) => loopDelayP99Ms ?? []);
  const lines = [
    `${result.requests} requests, ${Math.round(median(rates))} a second in the median; ` +
      `${result.events} events, ${result.renewals} renewals, ${refused} refused`,
    `request latency p99 ${median(latencies).toFixed(1)} ms in the median of 5 s`,
  ];
  if (delays.length > 0) {
    lines.push(
      `event-loop delay p99 ${median(delays).toFixed(1)} ms in the median minute, ` +
        `${Math.max(...delays).toFixed(1)} ms in the worst`,
    );
  }
  return { lines, isPassed: refused === 0 };
}
