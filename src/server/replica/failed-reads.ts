// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { isUnreadable, isUnreadablePage } from "../../core/backend/index.ts";

const CALLER = "replica/failed-reads.ts";
const LOG_INTERVAL_MS = 60_000;
/** An I/O error may be transient, so it counts only for this long after the read. */
const DISK_ERROR_MS = 60_000;

/** Requests that have failed at a page of the store that is corrupt, or that the disk cannot read. */
export class FailedReads {
  /** Whether one has failed since the store was last without corruption and disk errors. */
  hasFailed = false;
  /** Called when a request has failed at a page that the disk cannot read. */
  onDiskError: () => void = () => {};
  readonly #clock: Clock;
  readonly #logger: Logger;
  #loggedMs = Number.NEGATIVE_INFINITY;
  #diskErrorMs = Number.NEGATIVE_INFINITY;
  #failedScrubs = 0;

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock;
    this.#logger = logger;
  }

  /** Whether the disk has recently failed to read a page of the store. */
  get hasDiskError(): boolean {
    return this.#clock.monotonicMs() - this.#diskErrorMs < DISK_ERROR_MS;
  }

  /** Also true for as long as scrubs keep failing. One failure may be transient, and the next pass takes hours. */
  get hasUnreadablePage(): boolean {
    return this.hasDiskError || this.#failedScrubs > 1;
  }

  scrubEnded(hasFailed: boolean): void {
    this.#failedScrubs = hasFailed ? this.#failedScrubs + 1 : 0;
    if (hasFailed) this.#diskErrorMs = this.#clock.monotonicMs();
  }

  /** For a `catch` around a request's read. Rethrows any other error. */
  readonly report = (error: unknown): void => {
    if (!isUnreadable(error)) throw error;
    this.hasFailed = true;
    const nowMs = this.#clock.monotonicMs();
    if (isUnreadablePage(error)) {
      this.#diskErrorMs = nowMs;
      this.onDiskError();
    }
    if (nowMs - this.#loggedMs < LOG_INTERVAL_MS) return;
    this.#loggedMs = nowMs;
    this.#logger.log("error", CALLER, "a request failed to read the store", {
      error: error.message,
    });
  };
}
