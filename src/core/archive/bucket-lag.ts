// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";

/** The lag is at most this much too high, until the marks are thinned out. */
const RESOLUTION_MS = 100;
const MARKS_MAX = 4096;

/** The last entry that a bucket can restore. Later ones were applied after that wall time. */
export interface Restorable {
  readonly index: number;
  readonly unixMs: number;
}

/** The age of the oldest applied entry that a bucket cannot restore. In doubt it is too high. */
export class BucketLag {
  readonly #clock: Clock;
  /** The entries from `index` on were applied at this monotonic time or later. */
  #marks: { readonly index: number; readonly ms: number }[] = [];
  #appliedIndex: number;
  #restorableIndex = 0;
  /** The monotonic time of the entries that have no mark, such as those from before the start. */
  #unmarkedMs: number;

  constructor(clock: Clock, indexAtStart: number) {
    this.#clock = clock;
    this.#appliedIndex = indexAtStart;
    this.#unmarkedMs = clock.monotonicMs();
  }

  applied(index: number): void {
    if (index <= this.#appliedIndex) return;
    const ms = this.#clock.monotonicMs();
    if (ms - (this.#marks.at(-1)?.ms ?? -Infinity) >= RESOLUTION_MS) {
      if (this.#marks.length >= MARKS_MAX)
        this.#marks = this.#marks.filter((_, at) => at % 2 === 0);
      this.#marks.push({ index: this.#appliedIndex + 1, ms });
    }
    this.#appliedIndex = index;
  }

  restorable({ index, unixMs }: Restorable): void {
    const ageMs = this.#clock.unixMs() - unixMs;
    // After a clock step, a time in the future says nothing about the age.
    const sinceMs = ageMs < -RESOLUTION_MS ? -Infinity : this.#clock.monotonicMs() - ageMs;
    this.#unmarkedMs =
      index > this.#restorableIndex ? sinceMs : Math.min(sinceMs, this.#unmarkedMs);
    this.#restorableIndex = index;
    this.#marks.splice(0, Math.max(this.#firstLackingMark, 0));
  }

  /** The position of the mark for the first entry that the bucket lacks; -1 if that entry has none. */
  get #firstLackingMark(): number {
    return this.#marks.findLastIndex((mark) => mark.index <= this.#restorableIndex + 1);
  }

  get ms(): number {
    if (this.#restorableIndex >= this.#appliedIndex) return 0;
    const sinceMs =
      this.#marks[this.#firstLackingMark]?.ms ??
      Math.min(this.#unmarkedMs, this.#marks[0]?.ms ?? Infinity);
    return Math.max(this.#clock.monotonicMs() - sinceMs, 0);
  }
}
