// SPDX-License-Identifier: Apache-2.0

import { reserveBytes } from "../../core/recovery/index.ts";
import type { DataPaths } from "../../member/index.ts";
import { diskSpace, isSameVolume } from "../../platform/disk-space.ts";

/** The free space in a backup directory, less the reserve if the store or the WAL shares its volume. */
export function backupSpace(
  directory: string,
  paths: DataPaths,
  storeBytes: number,
): { readonly spareBytes: number; readonly isOnDataVolume: boolean } {
  const isOnDataVolume = [paths.member, paths.wal].some((path) => isSameVolume(path, directory));
  const { usedBytes, limitBytes } = diskSpace(directory);
  // Some network file systems report no size.
  if (limitBytes === 0) return { spareBytes: Number.POSITIVE_INFINITY, isOnDataVolume };
  const reserve = isOnDataVolume ? reserveBytes(limitBytes, storeBytes) : 0;
  return { spareBytes: limitBytes - usedBytes - reserve, isOnDataVolume };
}
