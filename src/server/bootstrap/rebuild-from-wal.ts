// SPDX-License-Identifier: Apache-2.0

import type { Disk } from "../../base/contracts/disk.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { errorText } from "../../base/error-text.ts";
import { completeLog } from "../../core/wal/index.ts";
import { replayRuns } from "../../member/conversion/index.ts";
import { DataDirError, type DataPaths } from "./data-dir.ts";
import { logStart } from "./member-state.ts";

const CALLER = "bootstrap/rebuild-from-wal.ts";

/**
 * Replaces a corrupt or missing store if the WAL has every entry, and returns whether it has. The new
 * store ends at the last Raft snapshot, after which a start applies the entries. A crash leaves the old
 * store or none, so the next start does this again.
 */
export async function rebuildFromWal(
  disk: Disk,
  paths: DataPaths,
  logger: Logger,
): Promise<boolean> {
  const { store, snap, wal } = paths;
  const run = completeLog(disk, wal);
  if (run === undefined) return false;
  const [rebuilding, broken] = [`${store}.rebuilding`, `${store}.broken`];
  const fields = { "kept-as": broken, log: wal };
  logger.log("warn", CALLER, "the store is corrupt; rebuilding it from the WAL", fields);
  const to = logStart(disk, paths).index;
  disk.removeTree(rebuilding);
  try {
    if (to > 0) await replayRuns(disk, rebuilding, [{ run, from: 0, to }]);
  } catch (cause) {
    disk.removeTree(rebuilding);
    throw new DataDirError(
      `the store ${paths.storeFile} is corrupt, and rebuilding it failed: ${errorText(cause)}; ` +
        "check that the disk has space for a second copy of the store, and start the member again",
      { cause },
    );
  }
  if (disk.stat(store) !== undefined) {
    disk.removeTree(broken);
    disk.rename(store, broken);
  }
  if (to > 0) disk.rename(rebuilding, store);
  disk.syncDirectory(snap);
  return true;
}
