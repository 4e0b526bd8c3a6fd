// SPDX-License-Identifier: Apache-2.0

import { dirname } from "node:path";
import type { Disk } from "../../base/contracts/disk.ts";
import { silentLogger } from "../../base/contracts/logger.ts";
import { copyDirectory } from "../../base/copy-directory.ts";
import { DIRECTORY_MODE } from "../../base/file-modes.ts";
import { importRows } from "../../convert/index.ts";
import { markStore } from "../../core/backend/index.ts";
import { BoltReader } from "../../core/bolt/index.ts";
import { dataPaths } from "../../member/index.ts";
import { systemClock } from "../../platform/system-clock.ts";
import { replayRuns } from "../../server/bootstrap/index.ts";
import { isOwnStore } from "../check/check-store.ts";
import type { Plan } from "../recover/choose-recovery.ts";
import type { FoundStore } from "../recover/inspect-data-dir.ts";

/**
 * Copies the plan's store to a new directory and applies the plan's entries to it, also those that
 * may not be committed. The members' own files are only read. Returns the new store's file.
 */
export async function replayPlan(disk: Disk, plan: Plan, directory: string): Promise<string> {
  const { store, storeFile } = dataPaths(directory, undefined);
  disk.makeDirectory(store, DIRECTORY_MODE);
  if (plan.store !== undefined && isOwnStore(plan.store.path)) {
    copyDirectory(disk, dirname(plan.store.path), store, /^(?:data\.mdb|checksums)$/);
    markStore(disk, storeFile);
  } else if (plan.store !== undefined) await importDatabase(disk, plan.store, store);
  await replayRuns(disk, store, plan.steps);
  return storeFile;
}

async function importDatabase(
  disk: Disk,
  { path, index, term }: FoundStore,
  directory: string,
): Promise<void> {
  const file = disk.open(path, "read");
  try {
    const rows = { boundary: { consistentIndex: index, term }, withMembership: true };
    const outside = { clock: systemClock, logger: silentLogger };
    await importRows(disk, directory, new BoltReader(file), rows, outside);
  } finally {
    file.close();
  }
}
