// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { isUnreadable } from "../../core/backend/index.ts";

const CALLER = "replica/failed-reads.ts";
const LOG_INTERVAL_MS = 60_000;

/** Requests that have failed at a page of the store that is corrupt, or that the disk cannot read. */
export class FailedReads {
  /** Whether one has failed since the last finding ended. */
  hasFailed = false;
  readonly #clock: Clock;
  readonly #logger: Logger;
  #loggedMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock;
    this.#logger = logger;
  }

  /** For a `catch` around a request's read. Rethrows any other error. */
  readonly report = (error: unknown): void => {
    if (!isUnreadable(error)) throw error;
    this.hasFailed = true;
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#loggedMs < LOG_INTERVAL_MS) return;
    this.#loggedMs = nowMs;
    this.#logger.log("error", CALLER, "a request failed to read the store", {
      error: error.message,
    });
  };
}
