// SPDX-License-Identifier: Apache-2.0
//
// Converts an etcd data directory in place: WAL and `.snap` files are used unchanged, the rows of
// the database are copied into a store of our own next to it. The store gets its name when it is
// complete and durable, and only then the database is renamed. After a crash at any point, either
// etcd or the next start can continue with the directory. Nothing is deleted.

import type { Disk } from "../../../base/contracts/disk.ts";
import { markTakenOver } from "../../../member/index.ts";
import type { DataPaths } from "../data-dir.ts";
import { currentState } from "./current-state.ts";
import { importDatabase, type TakeoverDependencies } from "./import-database.ts";

const CALLER = "takeover/take-over.ts";
/** Incomplete stores and copies for a comparison; removed at the next start. */
const IMPORTING_SUFFIX = ".importing";

/** Whether the directory was last used by etcd: it has a database and no store of ours. */
export function isGoDataDirectory(disk: Disk, paths: DataPaths): boolean {
  return isThere(disk, paths.goDatabase) && !isThere(disk, paths.store);
}

/**
 * Takes over an etcd directory. The caller holds its lock. Rejects with a `DataDirError` if the
 * directory is corrupt or this version cannot serve it, and leaves it unchanged.
 */
export async function takeOverGoDirectory(
  disk: Disk,
  paths: DataPaths,
  dependencies: TakeoverDependencies,
): Promise<void> {
  const { logger } = dependencies;
  const importing = `${paths.store}${IMPORTING_SUFFIX}`;
  disk.removeTree(importing);
  if (!isThere(disk, paths.goDatabase)) return;
  const hasStore = isThere(disk, paths.store);
  if (hasStore && (await currentState(disk, paths, importing, dependencies)) === "store") {
    const text = "found a database of Go etcd next to the store; the store matches the WAL";
    logger.log("warn", CALLER, text, {
      path: moveAside(disk, paths, paths.goDatabase, "imported"),
      "next-step": "to return to Go etcd, stop this member and run etcdx util export",
    });
    return;
  }
  try {
    await importDatabase(disk, paths, importing, dependencies);
  } catch (cause) {
    disk.removeTree(importing);
    throw cause;
  }
  if (hasStore) {
    const text = "the store does not match the WAL and is replaced by the database of Go etcd";
    logger.log("warn", CALLER, text, { path: moveAside(disk, paths, paths.store, "stale") });
  }
  // No checksum has covered these keys so far.
  markTakenOver(disk, paths);
  disk.rename(importing, paths.store);
  disk.syncDirectory(paths.snap);
  logger.log("info", CALLER, "the database of Go etcd is no longer used and can be deleted", {
    path: moveAside(disk, paths, paths.goDatabase, "imported"),
  });
}

/** Gives the path an unused name that neither program opens, durably; returns that name. */
function moveAside(disk: Disk, { snap }: DataPaths, path: string, suffix: string): string {
  let kept = `${path}.${suffix}`;
  for (let copy = 2; isThere(disk, kept); copy++) kept = `${path}.${suffix}-${copy}`;
  disk.rename(path, kept);
  disk.syncDirectory(snap);
  return kept;
}

function isThere(disk: Disk, path: string): boolean {
  return disk.stat(path) !== undefined;
}
