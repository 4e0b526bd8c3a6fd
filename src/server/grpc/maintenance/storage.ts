// SPDX-License-Identifier: Apache-2.0

import type { WholeHash } from "../../../core/backend/index.ts";

/** Sizes of the backend and its storage version. */
export interface Storage {
  /** `sizeInUseBytes` plus the free pages, which a defragmentation returns (ADR 66). */
  sizeBytes(): number;
  /** What counts against the quota. */
  sizeInUseBytes(): number;
  /** Empty until the cluster version is decided. */
  storageVersion(): string;
  /** Returns free space to the disk; rejects with the reason if that fails. */
  defragment(): Promise<void>;
  /** Starts the hash of all committed rows. */
  wholeHash(): WholeHash;
  /** Below zero for no quota. */
  readonly quotaBytes: number;
}

/** Called with the duration of the work, in milliseconds. */
export interface MaintenanceTimes {
  /** Called with the number of running defragmentations. */
  defragmenting(count: number): void;
  defragmented(tookMs: number): void;
  hashed(tookMs: number): void;
  hashedRevision(tookMs: number): void;
}
