// SPDX-License-Identifier: Apache-2.0
//
// Decides whether an existing member's store and WAL can be used, by reading them as a start does.

import type { Disk } from "../../base/contracts/disk.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { durationText } from "../../base/duration-text.ts";
import { CorruptionError, openMemoryBackend } from "../../core/backend/index.ts";
import { needsWholeCheck } from "../../core/startup/index.ts";
import { WalError, type WalOptions } from "../../core/wal/index.ts";
import { outvotedError, readMemberFiles, removeMemberFile } from "../../member/index.ts";
import { rescue } from "./check-position.ts";
import { checkStore, type StoredState } from "./check-store.ts";
import { CorruptDataDirError, type DataPaths } from "./data-dir.ts";
import { checkVersions, logStart, type OpenedLog, openLog } from "./member-state.ts";

const CALLER = "bootstrap/check-data.ts";

export interface CheckDataOptions {
  /** Whether peers may replace the data. If not, the member starts whenever that is safe. */
  readonly mayRejoin: boolean;
  /** Whether to use a store that is known to be corrupt, if the pages that lead to its rows are not. */
  readonly toleratesCorruption?: boolean;
  readonly forceNewCluster?: boolean | undefined;
  readonly wal?: WalOptions | undefined;
  readonly logger: Logger;
}

/**
 * Opens the WAL for the store. Throws a `CorruptDataDirError` if either is corrupt or they do not match,
 * and other errors if they cannot be read; neither is changed then.
 */
export function checkData(disk: Disk, paths: DataPaths, options: CheckDataOptions): OpenedLog {
  const { forceNewCluster = false, logger, wal } = options;
  const stored = examineStore(disk, paths, options) ?? openMemoryBackend();
  const { consistentIndex } = stored.boundary;
  try {
    const start = logStart(disk, paths);
    checkVersions(paths, stored, logger);
    return openLog(
      disk,
      paths,
      { start, consistentIndex, mayLoseEnd: forceNewCluster },
      logger,
      wal,
    );
  } catch (cause) {
    if (!(cause instanceof WalError) || cause.code === "unusable") throw cause;
    const remedy = consistentIndex > 0 ? `; ${rescue(paths.store)}` : "";
    throw new CorruptDataDirError(`${cause.message}${remedy}`, { cause });
  }
}

/** Undefined if there is no store. */
function examineStore(
  disk: Disk,
  paths: DataPaths,
  { mayRejoin, toleratesCorruption, forceNewCluster, logger }: CheckDataOptions,
): StoredState | undefined {
  if (toleratesCorruption === true) return checkStore(disk, paths);
  const { corruption, crashes } = readMemberFiles(disk, paths);
  const report = corruption?.report;
  // No check of its own pages can refute this. A forced start ends it, unless that is refused.
  const isOutvoted = corruption?.kind === "contradicted";
  if (isOutvoted && forceNewCluster !== true)
    throw new CorruptDataDirError(corruption.report, { cause: outvotedError() });
  if (report !== undefined && mayRejoin) {
    throw new CorruptDataDirError(report, { cause: new CorruptionError(report) });
  }
  const storeBytes = crashes === 0 ? 0 : (disk.stat(paths.storeFile)?.size ?? 0);
  const isSuspect = report !== undefined || needsWholeCheck(crashes, storeBytes);
  if (!isSuspect) return checkStore(disk, paths);
  const begunMs = performance.now();
  const stored = checkStore(disk, paths, report === undefined ? "pages" : "whole");
  const fields = { crashes, took: durationText(performance.now() - begunMs) };
  logger.log("info", CALLER, "checked the whole store after a failure; it is intact", fields);
  if (!isOutvoted) removeMemberFile(disk, paths, "corrupt");
  removeMemberFile(disk, paths, "running");
  return stored;
}
