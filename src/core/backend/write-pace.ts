// SPDX-License-Identifier: Apache-2.0
//
// How fast the store is written. The WAL's fsync waits for whatever the disk has queued, so flushes
// of the key index and compactions are written in short transactions with pauses, and commits of rows
// get smaller if they take long. See docs/adr/0035-paced-store-writes.md.

import { COMMIT_BYTES } from "./backend.ts";

/** The intended duration of one transaction in the background. */
const STEP_MS = 30;
/** Any transaction that takes longer is made smaller. Throttles often work in periods of 100 ms. */
export const TRANSACTION_MS_MAX = 120;
/** A transaction costs about 13 writes besides its leaf pages, which often need only a few. */
export const STEP_PAGES_FIRST = 64;
/** For a slow disk whose free pages are scattered, so that each page is a write. */
export const STEP_PAGES_MIN = 16;
/** Limits the wait when the disk suddenly gets slower, or the free pages more scattered. */
export const STEP_PAGES_MAX = 512;
export const COMMIT_BYTES_MIN = 64 * 1024;
const GROWTH = 1.25;
/** While clients write, background work takes a third of the disk's time. */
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

/** The steps of a flush, or of a compaction. */
export class WritePace {
  /** The next transaction changes about this many leaf pages, */
  pages = STEP_PAGES_FIRST;
  /** but has at least this many operations, */
  operationsMin = 0;
  /** and begins after this pause. */
  pauseMs = 0;
  #gathered = 0;

  /** A flush begins. Its free pages may be far more scattered than those of the previous one. */
  begin(): void {
    this.pages = STEP_PAGES_FIRST;
    this.operationsMin = 0;
    this.#gathered = 0;
  }

  stepped({ tookMs, written, gathered, backlog, isUrgent }: StepReport): void {
    const aimed = Math.max(STEP_PAGES_FIRST, this.pages * Math.max(0.5, STEP_MS / tookMs));
    const allowed = this.pages * Math.min(GROWTH, TRANSACTION_MS_MAX / tookMs);
    this.pages = Math.max(STEP_PAGES_MIN, Math.ceil(Math.min(aimed, allowed, STEP_PAGES_MAX)));
    const arrived = gathered - this.#gathered;
    this.#gathered = gathered;
    const isBehind = gathered > written;
    // Larger transactions delay the WAL, so they are the last resort: they slow the writers down before
    // the buffer fills up, which would stop them until the flush is complete.
    this.operationsMin = isBehind && backlog >= BACKLOG_MAX ? arrived : 0;
    const pauses = arrived > 0 && !isBehind && !isUrgent;
    this.pauseMs = pauses ? Math.min(PAUSE_MS_MAX, PAUSE_FACTOR * tookMs) : 0;
  }
}

/** The size at which rows should be committed, after a commit of `bytes` has taken `tookMs`. */
export function nextCommitBytes(limit: number, bytes: number, tookMs: number): number {
  if (tookMs > TRANSACTION_MS_MAX) {
    return Math.max(COMMIT_BYTES_MIN, Math.min(limit, (bytes * TRANSACTION_MS_MAX) / tookMs));
  }
  // A small commit shows nothing about larger ones.
  return bytes < limit / 2 ? limit : Math.min(COMMIT_BYTES, limit * GROWTH);
}
