// SPDX-License-Identifier: Apache-2.0
//
// A member may stop for corruption before a scrape can see that. So `member/last-corruption`
// keeps the finding, and the member reports it as a metric after its repair.

import { type Disk, DiskError } from "../../base/contracts/disk.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { errorText } from "../../base/error-text.ts";
import { corruptionIn, hasCorruptMeta } from "../../core/backend/index.ts";
import { WalError } from "../../core/wal/index.ts";
import { markCorruption, writeLastCorruption } from "../../member/index.ts";
import { corruptStoreError } from "./check-store.ts";
import type { DataPaths } from "./data-dir.ts";

const CALLER = "bootstrap/corruption-record.ts";

export const CORRECTED_TEXT = "corrected a flipped bit in the store; check the disk";

/** A disk that fails to write the record must not prevent the repair. */
export function recordCorruption(disk: Disk, paths: DataPaths, { message, cause }: Error): void {
  const file = cause instanceof WalError ? cause.file : paths.storeFile;

  try {
    writeLastCorruption(disk, paths, { timeMs: Date.now(), file, problem: message });
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
  }
}

/** If the error proves that the store is corrupt: leaves a marker, and returns it with its remedy. */
export function markCorrupt(
  disk: Disk,
  paths: DataPaths,
  error: unknown,
  logger: Logger,
): Error | undefined {
  const corruption = corruptStoreError(paths, error);
  if (corruption === undefined) return undefined;
  recordCorruption(disk, paths, corruption);
  try {
    const kind = corruptionIn(error)?.isOutvoted ? "contradicted" : "damaged";
    markCorruption(disk, paths, { kind, report: corruption.message });
  } catch (cause) {
    // The count of crashes leads to a check too.
    logger.log("warn", CALLER, "failed to mark the store as corrupt", { error: errorText(cause) });
  }
  return corruption;
}

/** Opening the store repairs a meta page silently, but the disk that has corrupted it needs attention. */
export function reportCorruptMeta(disk: Disk, paths: DataPaths, logger: Logger): void {
  if (!disk.stat(paths.storeFile)?.size) return;
  const file = disk.open(paths.storeFile, "read");
  try {
    if (!hasCorruptMeta(file)) return;
  } finally {
    file.close();
  }
  const text = "a meta page of the store is corrupt; rewriting it from its copies; check the disk";
  logger.log("error", CALLER, text, { path: paths.storeFile });
  recordCorruption(disk, paths, new Error(text));
}
