// SPDX-License-Identifier: Apache-2.0
//
// How large transactions are. The WAL's fsync waits for whatever the disk has queued, so they get
// smaller if they take long. See docs/adr/0035-paced-store-writes.md.

import {
  COMMIT_BYTES,
  COMMIT_BYTES_MIN,
  STEP_MS,
  STEP_PAGES_FIRST,
  STEP_PAGES_MAX,
  STEP_PAGES_MIN,
  TRANSACTION_GROWTH,
  TRANSACTION_MS_MAX,
} from "./limits.ts";

/** The leaf pages of the next background transaction, after one of `pages` has taken `tookMs`. */
export function nextStepPages(pages: number, tookMs: number): number {
  const aimed = Math.max(STEP_PAGES_FIRST, pages * Math.max(0.5, STEP_MS / tookMs));
  const allowed = pages * Math.min(TRANSACTION_GROWTH, TRANSACTION_MS_MAX / tookMs);
  return Math.max(STEP_PAGES_MIN, Math.ceil(Math.min(aimed, allowed, STEP_PAGES_MAX)));
}

/** The size at which rows should be committed, after a commit of `bytes` has taken `tookMs`. */
export function nextCommitBytes(limit: number, bytes: number, tookMs: number): number {
  if (tookMs > TRANSACTION_MS_MAX) {
    return Math.max(COMMIT_BYTES_MIN, Math.min(limit, (bytes * TRANSACTION_MS_MAX) / tookMs));
  }
  // A small commit shows nothing about larger ones.
  return bytes < limit / 2 ? limit : Math.min(COMMIT_BYTES, limit * TRANSACTION_GROWTH);
}
