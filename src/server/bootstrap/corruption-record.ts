// SPDX-License-Identifier: Apache-2.0
//
// A member may stop for corruption before a scrape can see that. So `member/last-corruption`
// keeps the finding, and the member reports it as a metric after its repair.

import { join } from "node:path";
import { type Disk, DiskError } from "../../base/contracts/disk.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { errorText } from "../../base/error-text.ts";
import { readSmallFile, writeSmallFile } from "../../base/small-file.ts";
import { corruptionIn, hasCorruptMeta } from "../../core/backend/index.ts";
import { WalError } from "../../core/wal/index.ts";
import { isMarkedOutvoted } from "../../member/index.ts";
import { corruptStoreError } from "./check-store.ts";
import type { DataPaths } from "./data-dir.ts";
import { markerPath, writeMarker } from "./marker-files.ts";

const CALLER = "bootstrap/corruption-record.ts";

export const CORRECTED_TEXT = "corrected a flipped bit in the store; check the disk";

export interface CorruptionRecord {
  /** Unix time of the finding. */
  readonly timeMs: number;
  readonly file: string;
  readonly problem: string;
}

const pathOf = ({ member }: DataPaths): string => join(member, "last-corruption");

/** A disk that fails to write the record must not prevent the repair. */
export function recordCorruption(disk: Disk, paths: DataPaths, { message, cause }: Error): void {
  const file = cause instanceof WalError ? cause.file : paths.storeFile;
  const record: CorruptionRecord = { timeMs: Date.now(), file, problem: message };
  try {
    writeSmallFile(disk, pathOf(paths), `${JSON.stringify(record)}\n`);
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
    // It replaces an earlier finding, which a repair of the page would end.
    if (corruptionIn(error)?.isOutvoted && !isMarkedOutvoted(disk, paths.member))
      writeSmallFile(disk, markerPath(paths, "corrupt"), `${corruption.message}\n`);
    else writeMarker(disk, paths, "corrupt", corruption.message);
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

/** Undefined if there is no readable record. */
export function lastCorruption(disk: Disk, paths: DataPaths): CorruptionRecord | undefined {
  try {
    const { timeMs, file, problem } = JSON.parse(readSmallFile(disk, pathOf(paths))) ?? {};
    const isValid = typeof timeMs === "number" && typeof file === "string";
    return isValid ? { timeMs, file, problem: String(problem) } : undefined;
  } catch (error) {
    if (error instanceof DiskError || error instanceof SyntaxError) return undefined;
    throw error;
  }
}
