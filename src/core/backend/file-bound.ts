// SPDX-License-Identifier: Apache-2.0
//
// When the store's file is too large. The quota counts only rows, so it sees neither free
// pages that the allocator does not reuse, nor those that an open view keeps from being reused.
// See docs/adr/0044-bounded-store-file.md.

import {
  DISK_FULL_BYTES,
  DISK_RESERVE_BYTES,
  FILE_BOUND,
  FILE_DEFRAGMENT,
  FILE_INHERITED_FACTOR,
  INDEX_DISK_FACTOR,
} from "./limits.ts";

/** Sizes in bytes. */
export interface FileUsage {
  readonly fileBytes: number;
  /** The most that has been in use since the file was opened. */
  readonly highestUsedBytes: number;
}

/** The size that the file should never exceed, if so many bytes were in use at most. */
export function fileBoundBytes(highestUsedBytes: number): number {
  return FILE_BOUND.factor * highestUsedBytes + FILE_BOUND.bytes;
}

/** True before the bound is reached, since the file may grow during the defragmentation. */
export function needsDefragment({ fileBytes, highestUsedBytes }: FileUsage): boolean {
  return fileBytes > FILE_DEFRAGMENT.factor * highestUsedBytes + FILE_DEFRAGMENT.bytes;
}

/**
 * The highest use before a start is not recorded. This estimate leaves a file alone that is large because
 * keys were deleted. `quotaBytes` is below zero for none.
 */
export function inheritedUseBytes(fileBytes: number, quotaBytes: number): number {
  const estimate = Math.ceil(fileBytes / FILE_INHERITED_FACTOR);
  return quotaBytes < 0 ? estimate : Math.min(estimate, quotaBytes);
}

/** The room for the file. `quotaBytes` is below zero for none. */
export interface FileRoom {
  readonly quotaBytes: () => number;
  readonly diskFreeBytes: () => number;
}

/** Whether a file that needs a defragmentation cannot wait for it: if that fails, writes must stop. */
export function isDefragmentUrgent(fileBytes: number, room: FileRoom): boolean {
  const quotaBytes = room.quotaBytes();
  if (quotaBytes >= 0 && fileBytes > fileBoundBytes(quotaBytes)) return true;
  return room.diskFreeBytes() < DISK_RESERVE_BYTES;
}

/**
 * Whether writes must stop although the file may be within its bound. A disk that was sized for etcd,
 * whose file ends at the quota, can be too small for that bound.
 */
export function fillsDisk(fileBytes: number, indexBacklogBytes: number, room: FileRoom): boolean {
  const quotaBytes = room.quotaBytes();
  if (quotaBytes < 0 || fileBytes <= quotaBytes) return false;
  // The buffered part of the index is still written after the alarm.
  const dueBytes = INDEX_DISK_FACTOR * indexBacklogBytes;
  return room.diskFreeBytes() - dueBytes < DISK_FULL_BYTES;
}
