// SPDX-License-Identifier: Apache-2.0
//
// How fast the key index goes to disk. The WAL's fsync waits for whatever the disk has queued, so
// the index is written in short transactions with pauses. See docs/adr/0035-paced-store-writes.md.

/** The intended duration of one transaction. */
const STEP_MS = 30;
/** A transaction costs about 13 writes besides its leaf pages, which often need only a few. */
export const STEP_PAGES_MIN = 64;
/** Limits the wait when the disk suddenly gets slower, or the free pages more scattered. */
export const STEP_PAGES_MAX = 512;
const GROWTH = 1.25;
/** While clients write, the index takes a third of the disk's time. */
const PAUSE_FACTOR = 2;
const PAUSE_MS_MAX = 200;
/** From this backlog on, a flush keeps up with the writers. The buffer then holds twice as much at most. */
export const BACKLOG_MAX = 3 / 8;

/** What has happened up to the end of a transaction. */
export interface StepReport {
  readonly tookMs: number;
  /** Operations of this flush that are on disk. */
  readonly written: number;
  /** Operations that have gathered for the next flush. */
  readonly gathered: number;
  /** What is unwritten of this flush and the next, as a share of the buffer's limit. */
  readonly backlog: number;
  /** Whether a commit waits for the flush. */
  readonly isUrgent: boolean;
}

export class IndexPace {
  /** The next transaction changes about this many leaf pages, */
  pages = STEP_PAGES_MIN;
  /** but has at least this many operations, */
  operationsMin = 0;
  /** and begins after this pause. */
  pauseMs = 0;
  #gathered = 0;

  /** A flush begins. Its free pages may be far more scattered than those of the previous one. */
  begin(): void {
    this.pages = STEP_PAGES_MIN;
    this.operationsMin = 0;
    this.#gathered = 0;
  }

  stepped({ tookMs, written, gathered, backlog, isUrgent }: StepReport): void {
    const factor = Math.min(GROWTH, Math.max(0.5, STEP_MS / tookMs));
    this.pages = Math.min(STEP_PAGES_MAX, Math.max(STEP_PAGES_MIN, Math.ceil(this.pages * factor)));
    const arrived = gathered - this.#gathered;
    this.#gathered = gathered;
    const isBehind = gathered > written;
    // Larger transactions delay the WAL, so they are the last means: they slow the writers down before
    // the buffer fills up, which would stop them until the flush is complete.
    this.operationsMin = isBehind && backlog >= BACKLOG_MAX ? arrived : 0;
    const pauses = arrived > 0 && !isBehind && !isUrgent;
    this.pauseMs = pauses ? Math.min(PAUSE_MS_MAX, PAUSE_FACTOR * tookMs) : 0;
  }
}
