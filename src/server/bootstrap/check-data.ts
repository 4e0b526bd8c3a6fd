// SPDX-License-Identifier: Apache-2.0
//
// Decides whether an existing member's store and WAL can be used, by reading them as a start does.

import type { Disk } from "../../base/contracts/disk.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { durationText } from "../../base/duration-text.ts";
import { CorruptionError, openMemoryBackend } from "../../core/backend/index.ts";
import { needsWholeCheck } from "../../core/recovery/index.ts";
import { WalError, type WalOptions } from "../../core/wal/index.ts";
import { rescue } from "./check-position.ts";
import { checkStore, isCorruptStore, memberIdsIn, type StoredState } from "./check-store.ts";
import { crashCount, resetCrashCount } from "./crash-count.ts";
import { CorruptDataDirError, type DataPaths } from "./data-dir.ts";
import { markerText, removeMarker } from "./marker-files.ts";
import { checkVersions, logStart, type OpenedLog, openLog } from "./member-state.ts";

const CALLER = "bootstrap/check-data.ts";

export interface CheckDataOptions {
  /** Whether peers may replace the data. If not, the member starts whenever that is safe. */
  readonly mayRejoin: boolean;
  /** Whether it may have peers although they cannot replace the data now. */
  readonly mayHavePeers?: boolean | undefined;
  readonly forceNewCluster?: boolean | undefined;
  readonly wal?: WalOptions | undefined;
  readonly logger: Logger;
}

export interface CheckedData {
  readonly log: OpenedLog;
  /** Set if the store is corrupt; the WAL then has every entry to rebuild it. */
  readonly corruption: CorruptDataDirError | undefined;
}

/**
 * Opens the WAL for the store. Throws a `CorruptDataDirError` if either is corrupt or they do not match,
 * and other errors if they cannot be read; neither is changed then.
 */
export function checkData(disk: Disk, paths: DataPaths, options: CheckDataOptions): CheckedData {
  const { mayRejoin, mayHavePeers = mayRejoin, forceNewCluster = false, logger, wal } = options;
  const found = examineStore(disk, paths, options);
  const needsRebuild = found instanceof CorruptDataDirError;
  const stored = needsRebuild || found === undefined ? openMemoryBackend() : found;
  const { consistentIndex } = stored.boundary;
  try {
    const start = logStart(disk, paths);
    if (needsRebuild && start.index > 0) throw found;
    checkVersions(paths, stored, logger);
    const isAlone = forceNewCluster || (!mayHavePeers && memberIdsIn(stored).length <= 1);
    const log = openLog(disk, paths, { start, consistentIndex, isAlone }, logger, wal);
    return { log, corruption: needsRebuild ? found : undefined };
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
  { mayRejoin, logger }: CheckDataOptions,
): StoredState | CorruptDataDirError | undefined {
  const report = markerText(disk, paths, "corrupt");
  if (report !== undefined && mayRejoin)
    return new CorruptDataDirError(report, { cause: new CorruptionError(report) });
  const crashes = crashCount(disk, paths);
  try {
    const storeBytes = crashes === 0 ? 0 : (disk.stat(paths.storeFile)?.size ?? 0);
    const isSuspect = report !== undefined || needsWholeCheck(crashes, storeBytes);
    if (!isSuspect) return checkStore(disk, paths);
    const begunMs = performance.now();
    const stored = checkStore(disk, paths, report === undefined ? "pages" : "whole");
    const fields = { crashes, took: durationText(performance.now() - begunMs) };
    logger.log("info", CALLER, "checked the whole store after a failure; it is intact", fields);
    removeMarker(disk, paths, "corrupt");
    resetCrashCount(disk, paths);
    return stored;
  } catch (error) {
    if (isCorruptStore(error)) return error;
    throw error;
  }
}
