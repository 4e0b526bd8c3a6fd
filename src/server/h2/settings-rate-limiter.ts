// SPDX-License-Identifier: Apache-2.0

import type { H2Limits } from "./limits.ts";

/**
 * SETTINGS with another initial window are the only frames whose cost grows with the number of open
 * streams, since every stream gets the difference. So this limits the streams, not the frames.
 */
export class SettingsRateLimiter {
  readonly #limits: H2Limits;
  #periodEndMs = 0;
  #changes = 0;

  constructor(limits: H2Limits) {
    this.#limits = limits;
  }

  /** Counts streams that get another window; false if there were too many recently. */
  allows(nowMs: number, streams: number): boolean {
    if (nowMs >= this.#periodEndMs) {
      this.#periodEndMs = nowMs + this.#limits.windowWorkPeriodMs;
      this.#changes = 0;
    }
    this.#changes += streams;
    return this.#changes <= this.#limits.windowChangesPerPeriodMax;
  }
}
