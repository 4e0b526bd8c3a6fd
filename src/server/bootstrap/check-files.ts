// SPDX-License-Identifier: Apache-2.0

import { join } from "node:path";
import type { Disk } from "../../base/contracts/disk.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { Snapshotter } from "../../core/snap/index.ts";
import { parseSegmentName, type SnapshotMark } from "../../core/wal/index.ts";
import type { DataPaths } from "../../member/index.ts";

const CALLER = "bootstrap/check-files.ts";

/** Reports files next to the segments that do not belong there; prepared segments are expected. */
export function tellStrayFiles(disk: Disk, paths: DataPaths, logger: Logger): void {
  for (const name of disk.list(paths.wal)) {
    if (parseSegmentName(name) !== undefined || name.endsWith(".tmp")) continue;
    logger.log("warn", CALLER, "ignored file in WAL directory", { path: join(paths.wal, name) });
  }
}

/**
 * Looks for the snapshot file that the WAL starts from, newest first. Renames unreadable files, so
 * that no etcd takes one for the newest again. The start itself needs none: the store has
 * everything, and the next snapshot writes a file.
 */
export function checkSnapshotFiles(
  disk: Disk,
  paths: DataPaths,
  start: SnapshotMark,
  logger: Logger,
): void {
  if (start.index === 0) return;
  const { snapshot, broken } = new Snapshotter(disk, paths.snap).loadNewest(
    ({ metadata }) => metadata.index === start.index && metadata.term === start.term,
  );
  for (const { name, problem } of broken) {
    const fields = { path: join(paths.snap, `${name}.broken`), error: problem };
    logger.log("warn", CALLER, "renamed an unreadable snapshot file", fields);
  }
  if (snapshot !== undefined) return;
  logger.log("warn", CALLER, "the file of the latest snapshot in the WAL is missing", {
    "snapshot-index": start.index,
    note: "only needed for a downgrade to etcd before 3.7; the next snapshot creates it",
  });
}
