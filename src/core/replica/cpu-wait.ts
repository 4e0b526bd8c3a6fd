// SPDX-License-Identifier: Apache-2.0

import type { CpuTimes } from "../../base/contracts/clock.ts";

/** A wait of one second for this much CPU time means that the thread gets 4 % of a CPU. */
const WORK_MS = 40;
/** An idle member needs seconds for that much work, and its short waits must not add up. */
const SAMPLES_MAX = 30;

/** Measures how long the main thread has waited for a CPU during its latest work (ADR 41). */
export class CpuWait {
  readonly #samples: CpuTimes[] = [];

  /** Call this once per tick. Returns the wait in milliseconds. */
  measure(now: CpuTimes): number {
    const samples = this.#samples;
    samples.push(now);
    if (samples.length > SAMPLES_MAX) samples.shift();
    const since = samples.find(({ ranMs }) => now.ranMs - ranMs <= WORK_MS) ?? now;
    return now.waitedMs - since.waitedMs;
  }
}
