// SPDX-License-Identifier: Apache-2.0

import type { Disk } from "../../base/contracts/disk.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { durationText } from "../../base/duration-text.ts";
import { errorText } from "../../base/error-text.ts";
import { type CorruptionError, corruptionIn } from "../../core/backend/index.ts";
import { rebuildDerivedTables, verifyStore } from "../../member/conversion/index.ts";
import { systemClock } from "../../platform/system-clock.ts";
import { DataDirError, type DataPaths } from "./data-dir.ts";

const CALLER = "bootstrap/rebuild-derived.ts";

/**
 * Rebuilds the derived tables of a stopped store if nothing else in it is corrupt, and returns whether
 * it has. If intact pages disagree, the rows may be the wrong ones, so both are kept.
 */
export async function rebuildIfDerived(
  disk: Disk,
  paths: DataPaths,
  logger: Logger,
): Promise<boolean> {
  const corruption = corruptionOf(disk, paths);
  if (corruption?.isDerived !== true || corruption.isMismatch) return false;
  const fields = { path: paths.storeFile, error: corruption.message };
  logger.log("warn", CALLER, "a derived table is corrupt; rebuilding it from the rows", fields);
  const begunMs = performance.now();
  try {
    await rebuildDerivedTables(disk, paths.store, systemClock);
  } catch (cause) {
    if (corruptionIn(cause) !== undefined) return false;
    throw new DataDirError(
      `the index in ${paths.storeFile} is corrupt, and rebuilding it failed: ${errorText(cause)}; ` +
        "check that the disk has space for a second copy of the store, and start the member again",
      { cause },
    );
  }
  const took = durationText(performance.now() - begunMs);
  logger.log("info", CALLER, "rebuilt the derived tables", { path: paths.storeFile, took });
  return true;
}

function corruptionOf(disk: Disk, { storeFile }: DataPaths): CorruptionError | undefined {
  if ((disk.stat(storeFile)?.size ?? 0) === 0) return undefined;
  const file = disk.open(storeFile, "read");
  try {
    verifyStore(file);
    return undefined;
  } catch (error) {
    const corruption = corruptionIn(error);
    if (corruption === undefined) throw error;
    return corruption;
  } finally {
    file.close();
  }
}
