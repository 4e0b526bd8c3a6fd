// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { durationText } from "../../base/duration-text.ts";
import { errorText } from "../../base/error-text.ts";
import {
  type Backend,
  type BackgroundWork,
  corruptionIn,
  isUnreadablePage,
  lmdbFormat,
} from "../../core/backend/index.ts";
import type { MvccStore } from "../../core/mvcc/index.ts";

const CALLER = "jobs/scrubber.ts";
/** A member that has just started has more urgent work. */
const FIRST_PASS_DELAY_MS = 60_000;
/** A small store does not take all day, so that a member that restarts often still finishes. */
const BYTES_PER_MS_MIN = 256;
/** A pass reads the store up to three times, and should take half of the interval at most. */
const STORE_SIZES_PER_INTERVAL = 6;
/** A pass that could not read or write is repeated after this time. */
const RETRY_MS = 600_000;
/** Shorter pauses are added up, so that an idle member seldom wakes up. */
const PAUSE_MS_MIN = 100;

export interface ScrubberOptions {
  /** Between the beginnings of two passes. With 0, only missing checksums cause a pass. */
  readonly intervalMs: number;
  readonly backend: Pick<Backend, "finding" | "hasAllChecksums" | "scrub" | "usedBytes">;
  readonly store: Pick<MvccStore, "beginIndexCheck">;
  /** Called for corruption that the scrubber has repaired by itself. */
  readonly repaired: (pages: readonly number[]) => void;
  /** Called after each attempt, with whether it has failed at a page that the disk cannot read. */
  readonly ended: (isUnreadable: boolean) => void;
  readonly work: BackgroundWork;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Reads the whole store in the background, so that corruption is found before a client needs the data. */
export class Scrubber {
  /** Unix time at which the last pass ended; 0 before the first. */
  finishedMs = 0;
  readonly #options: ScrubberOptions;
  #owedMs = 0;
  /** When the pass that has not ended yet was first begun; undefined between passes. */
  #beganMs: number | undefined;

  constructor(options: ScrubberOptions) {
    this.#options = options;
  }

  /** By how much the current pass has exceeded the interval. It should take half of it. */
  get overdueMs(): number {
    const { intervalMs, clock } = this.#options;
    if (this.#beganMs === undefined || intervalMs === 0) return 0;
    return Math.max(clock.monotonicMs() - this.#beganMs - intervalMs, 0);
  }

  /** Resolves when the scheduler stops. The backend reports the corruption that a pass finds. */
  async run(): Promise<void> {
    const { intervalMs, backend, ended, work, clock, logger } = this.#options;
    if (!backend.hasAllChecksums) {
      const text = "page checksums are missing or out of date; computing them in the background";
      logger.log("info", CALLER, text);
    } else if (intervalMs === 0) return;
    else await work.pause(Math.min(FIRST_PASS_DELAY_MS, intervalMs));
    while (!work.isStopped) {
      const beganMs = clock.monotonicMs();
      this.#beganMs ??= beganMs;
      try {
        // The index first: a store whose checksums are complete may be sent to other members.
        await this.#checkIndex().catch(unlessCorruption);
        await this.#checkPages().catch(unlessCorruption);
      } catch (error) {
        if (work.isStopped) return;
        ended(isUnreadablePage(error));
        const text = "failed to scrub the store; check its disk";
        logger.log("warn", CALLER, text, { error: errorText(error) });
        await work.pause(RETRY_MS);
        continue;
      }
      if (work.isStopped) return;
      ended(false);
      const tookMs = clock.monotonicMs() - beganMs;
      this.finishedMs = clock.unixMs();
      this.#beganMs = undefined;
      const fields = { took: durationText(tookMs), error: backend.finding?.message };
      if (backend.finding) logger.log("error", CALLER, "scrubbed the store; it is corrupt", fields);
      else logger.log("info", CALLER, "scrubbed the store; it is intact", fields);
      if (intervalMs === 0) return;
      await work.pause(intervalMs - tookMs);
    }
  }

  async #checkIndex(): Promise<void> {
    const { store, work } = this.#options;
    const check = store.beginIndexCheck();
    for (let hasMore = true; hasMore && !work.isStopped;) {
      const before = check.bytes;
      await work.slice(() => {
        hasMore = check.step();
        return hasMore && !check.isWaiting;
      });
      if (check.isWaiting) await work.pause(PAUSE_MS_MIN);
      await this.#pace(check.bytes - before);
    }
  }

  async #checkPages(): Promise<void> {
    const { backend, repaired, work, clock } = this.#options;
    work.begin();
    while (!work.isStopped) {
      const beganMs = clock.monotonicMs();
      const { pages, isDone, rewritten = [] } = await backend.scrub();
      if (rewritten.length > 0) repaired(rewritten);
      await work.wrote(clock.monotonicMs() - beganMs);
      if (isDone) return;
      // A store that is being replaced responds at once. Without a pause, this loop would block the replacement forever.
      if (pages === 0) await work.pause(PAUSE_MS_MIN);
      await this.#pace(pages * lmdbFormat.PAGE_BYTES);
    }
  }

  /** While checksums are missing, only the scheduler limits the speed. */
  async #pace(bytes: number): Promise<void> {
    const { intervalMs, backend, work } = this.#options;
    if (!backend.hasAllChecksums || intervalMs === 0) return;
    const bytesPerMs = (STORE_SIZES_PER_INTERVAL * backend.usedBytes) / intervalMs;
    this.#owedMs += bytes / Math.max(bytesPerMs, BYTES_PER_MS_MIN);
    if (this.#owedMs < PAUSE_MS_MIN) return;
    await work.pause(this.#owedMs);
    this.#owedMs = 0;
  }
}

function unlessCorruption(error: unknown): void {
  if (corruptionIn(error) === undefined) throw error;
}
