// SPDX-License-Identifier: Apache-2.0

import { REVISION_BYTES } from "./revision-key.ts";

/** Shares of a limit at which there is a warning, and how far below it the next one is due again. */
const WARNINGS = [0.95, 0.8];
const AGAIN_BELOW = 0.05;

/** Bytes in use, and how many there may be. */
export interface Space {
  readonly usedBytes: number;
  readonly limitBytes: number;
}

export function shareOf({ usedBytes, limitBytes }: Space): number {
  return usedBytes / limitBytes;
}

/** Remembers which warnings about spaces that fill up were given. */
export class SpaceWarnings {
  readonly #told = new Map<string, number>();

  /** Whether somebody should be warned now, once at each of the descending `shares`. */
  areDue(name: string, space: Space, shares: readonly number[] = WARNINGS): boolean {
    const levelAt = (share: number): number => shares.find((each) => share >= each) ?? 0;
    const share = shareOf(space);
    const level = levelAt(share);
    const told = Math.min(this.#told.get(name) ?? 0, levelAt(share + AGAIN_BELOW));
    this.#told.set(name, Math.max(level, told));
    return level > told;
  }
}

/** The disk that the WAL can need with the default flags. */
export const PLANNED_WAL_BYTES = 2 ** 30;

/**
 * The disk that a full quota can need: with small values the store's file takes three and a half quotas,
 * and a received snapshot as much again (docs/space.md). The rest is for the WAL.
 */
export function plannedDiskBytes(quotaBytes: number): number {
  return 7 * quotaBytes + PLANNED_WAL_BYTES;
}

/**
 * The free disk space that a defragmentation or a received snapshot needs, for a store whose pages in use
 * take `pagesBytes`. The tenth is for writes meanwhile. The alert EtcdNoSpaceForCopy has the same rule.
 */
export function secondCopyBytes(pagesBytes: number): number {
  return Math.ceil(1.1 * pagesBytes);
}

/**
 * A defragmentation is tried if this much fits, since the pages in use may be mostly empty.
 * The copy can be much larger, and then fails, so no alarm or remedy may rely on this.
 */
export function leastCopyBytes(pagesBytes: number, dataBytes: number): number {
  return Math.min(pagesBytes, 2 * dataBytes);
}

/** With less space on the disk and in free pages together, a file that is too large raises NOSPACE. */
export const DISK_FULL_BYTES = 80 * 2 ** 20;
/** Free pages count for no more of that space: they may be scattered or pinned, and the WAL cannot use them. */
const FREE_PAGES_COUNTED_BYTES_MAX = DISK_FULL_BYTES / 2;

/** What lacks space: a compaction can help the `store`, but not the `disk`. These are labels of a metric. */
export const SHORTAGES = ["store", "disk"] as const;
export type Shortage = (typeof SHORTAGES)[number];

/** Undefined if a disk, together with the free pages of the store's file, has space for more writes. */
export function shortageOf(diskFreeBytes: number, freePagesBytes: number): Shortage | undefined {
  const missingBytes = DISK_FULL_BYTES - diskFreeBytes;
  if (missingBytes > FREE_PAGES_COUNTED_BYTES_MAX) return "disk";
  return missingBytes > freePagesBytes ? "store" : undefined;
}

/** A defragmentation leaves at least so much of the disk free. */
export const DEFRAGMENT_SPARE_BYTES = 8 * 2 ** 20;

/** What each row counts against a quota besides its key and value: bbolt's element header (ADR 66). */
export const ROW_HEADER_BYTES = 16;

/** What one revision of a key counts against a quota, given the size of its encoded `KeyValue`. */
export function revisionDataBytes(pairBytes: number): number {
  return ROW_HEADER_BYTES + REVISION_BYTES + pairBytes;
}
