// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import { READ_SLICE_MS } from "./limits.ts";

/** Reading the clock costs a quarter as much as visiting a row in memory. */
const ROWS_PER_CHECK = 4;

/**
 * Ends a slice of a read by time. A limit of rows is not enough: a row whose page is not in memory
 * takes a thousand times as long as one whose page is.
 */
export class SliceTimer {
  readonly #clock: Pick<Clock, "monotonicMs"> | undefined;
  #untilMs = 0;
  #rows = 0;

  /** Without a clock, time is never over. */
  constructor(clock?: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
  }

  start(): void {
    this.#rows = 0;
    if (this.#clock !== undefined) this.#untilMs = this.#clock.monotonicMs() + READ_SLICE_MS;
  }

  /** Call it before each row. It is false for the first few, so that every slice makes progress. */
  isOver(): boolean {
    if (++this.#rows % ROWS_PER_CHECK !== 0 || this.#clock === undefined) return false;
    return this.#clock.monotonicMs() >= this.#untilMs;
  }
}
