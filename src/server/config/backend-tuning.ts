// SPDX-License-Identifier: Apache-2.0

/** The rate of commits and compactions. */
export interface BackendTuning {
  /** Maximum time between a write and its commit, in milliseconds. */
  readonly commitMs: number;
  /** Operations after which the store is committed at once. */
  readonly commitOperations: number;
  /** Rows that a compaction deletes between two pauses. */
  readonly compactionRows: number;
  /** Length of such a pause in milliseconds. */
  readonly compactionPauseMs: number;
}
