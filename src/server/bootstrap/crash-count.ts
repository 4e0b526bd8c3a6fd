// SPDX-License-Identifier: Apache-2.0
//
// `member/running` exists from the opening of the store until an orderly stop. Its length is the
// number of crashes in a row before this run, so that it needs no space on a full disk. It is not
// synced: a power failure is no reason to suspect the store.

import { join } from "node:path";
import type { Disk } from "../../base/contracts/disk.ts";
import { FILE_MODE } from "../../base/file-modes.ts";
import type { DataPaths } from "./data-dir.ts";

const pathOf = ({ member }: DataPaths): string => join(member, "running");

/** The runs that have ended without a stop since the store was created, checked or closed. */
export function crashCount(disk: Disk, paths: DataPaths): number {
  return (disk.stat(pathOf(paths))?.size ?? -1) + 1;
}

export function markRunning(disk: Disk, paths: DataPaths): void {
  const crashes = crashCount(disk, paths);
  const file = disk.open(pathOf(paths), "create", FILE_MODE);
  try {
    file.truncate(crashes);
  } finally {
    file.close();
  }
}

export function resetCrashCount(disk: Disk, paths: DataPaths): void {
  if (crashCount(disk, paths) > 0) disk.removeFile(pathOf(paths));
}
