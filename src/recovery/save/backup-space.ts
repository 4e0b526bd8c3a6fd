// SPDX-License-Identifier: Apache-2.0

import { reserveBytes } from "../../core/archive/index.ts";
import type { DataPaths } from "../../member/index.ts";
import { diskSpace, isSameVolume } from "../../platform/disk-space.ts";

/** The free space in a backup directory, less the reserve if the store or the WAL shares its volume. */
export function backupSpace(
  directory: string,
  paths: DataPaths,
  storeBytes: number,
): { readonly spareBytes: number; readonly sharedWith: string | undefined } {
  const sharedWith = [paths.member, paths.wal].find((path) => isSameVolume(path, directory));
  const { usedBytes, limitBytes } = diskSpace(directory);
  // Some network file systems report no size.
  if (limitBytes === 0) return { spareBytes: Number.POSITIVE_INFINITY, sharedWith };
  const reserve = sharedWith === undefined ? 0 : reserveBytes(limitBytes, storeBytes);
  return { spareBytes: limitBytes - usedBytes - reserve, sharedWith };
}
