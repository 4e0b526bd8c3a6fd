// SPDX-License-Identifier: Apache-2.0
// Steal time: the share of the time in which a virtual machine waited for its host's CPUs.

import { readFileSync } from "node:fs";
import { sum } from "./statistics.ts";

/** Above this, the host's other work decides the latencies. */
const STEAL_PERCENT_MAX = 5;
/** The position in a line of /proc/stat. Later fields repeat parts of earlier ones. */
const STEAL_FIELD = 7;

export class StealTime {
  readonly #read: () => string;
  #before: readonly number[] = [];

  constructor(read = () => readFileSync("/proc/stat", "latin1")) {
    this.#read = read;
  }

  reset(): void {
    this.#before = this.#ticks();
  }

  /** Since `reset`. */
  get percent(): number {
    const ticks = this.#ticks().map((now, at) => now - (this.#before[at] ?? 0));
    return (100 * (ticks[STEAL_FIELD] ?? 0)) / Math.max(sum(ticks), 1);
  }

  requireUndisturbed(page: string): void {
    const { percent } = this;
    if (percent <= STEAL_PERCENT_MAX) return;
    throw new Error(
      `${page} is not updated, since steal time was ${percent.toFixed(1)} %, and at most ${STEAL_PERCENT_MAX} % is allowed: repeat the run when the host is less busy`,
    );
  }

  #ticks(): number[] {
    return (this.#read().match(/\d+/g) ?? []).slice(0, STEAL_FIELD + 1).map(Number);
  }
}

/** That of the part that runs. */
export const stealTime = new StealTime();
