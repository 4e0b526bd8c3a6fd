// SPDX-License-Identifier: Apache-2.0

import { dirname } from "node:path";
import type { Disk } from "../../base/contracts/disk.ts";
import { silentLogger } from "../../base/contracts/logger.ts";
import { copyDirectory } from "../../base/copy-directory.ts";
import { DIRECTORY_MODE } from "../../base/file-modes.ts";
import { markStore } from "../../core/backend/index.ts";
import { BoltReader } from "../../core/bolt/index.ts";
import { importRows, replayRuns } from "../../member/conversion/index.ts";
import { dataPaths } from "../../member/index.ts";
import { systemClock } from "../../platform/system-clock.ts";
import { isOwnStore } from "../check/check-store.ts";
import type { Plan } from "../repair/choose-repair.ts";
import type { FoundStore } from "../repair/inspect-data-dir.ts";
import { LostKeys } from "../salvage/lost-keys.ts";
import { type Salvaged, salvageStore } from "../salvage/salvage-store.ts";

/**
 * Copies the plan's store to a new directory and applies the plan's entries to it, also those that
 * may not be committed. The members' own files are only read.
 */
export async function replayPlan(
  disk: Disk,
  { store: source, steps, others }: Plan,
  directory: string,
): Promise<{ readonly storeFile: string; readonly salvaged: Salvaged | undefined }> {
  const { store, storeFile } = dataPaths(directory, undefined);
  disk.makeDirectory(store, DIRECTORY_MODE);
  let salvaged: Salvaged | undefined;
  if (source?.isCorrupt === true) salvaged = await salvageStore(disk, source.path, others, store);
  else if (source !== undefined && isOwnStore(source.path)) {
    copyDirectory(disk, dirname(source.path), store, /^(?:data\.mdb|checksums)$/);
    markStore(disk, storeFile);
  } else if (source !== undefined) await importDatabase(disk, source, store);
  await replayRuns(disk, store, steps, salvaged && new LostKeys(salvaged.losses));
  return { storeFile, salvaged };
}

async function importDatabase(
  disk: Disk,
  { path, index, term }: FoundStore,
  directory: string,
): Promise<void> {
  using file = disk.open(path, "read");
  const rows = { boundary: { consistentIndex: index, term }, withMembership: true };
  const outside = { clock: systemClock, logger: silentLogger };
  await importRows(disk, directory, new BoltReader(file), rows, outside);
}
