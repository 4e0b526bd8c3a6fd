// SPDX-License-Identifier: Apache-2.0

import { join } from "node:path";
import type { Disk } from "../../base/contracts/disk.ts";
import { silentLogger } from "../../base/contracts/logger.ts";
import { copyDirectory } from "../../base/copy-directory.ts";
import { DIRECTORY_MODE } from "../../base/file-modes.ts";
import { openLmdbBackend } from "../../core/backend/index.ts";
import { lastValidSnapshot, readLog } from "../../core/wal/index.ts";
import { type DataPaths, dataPaths } from "../../member/index.ts";
import { systemClock } from "../../platform/system-clock.ts";
import {
  DataDirError,
  installReceivedStore,
  replayEntries,
  takeOverGoDirectory,
} from "../../server/bootstrap/index.ts";
import { OfflineError } from "../errors.ts";
import { requireSoundStore } from "../sound-store.ts";

const STORES = /^store\.(?:lmdb|received-[0-9a-f]+)$/;

/**
 * Copies the store of a stopped member to a new directory and applies the whole log to it, entries
 * that may not be committed too. The member's own files are only read. Returns the store's file.
 */
export async function replayMember(
  disk: Disk,
  from: DataPaths,
  directory: string,
): Promise<string> {
  const paths = { ...dataPaths(directory, undefined), wal: from.wal };
  copyStores(disk, from, paths);
  try {
    installReceivedStore(disk, paths, silentLogger);
    await takeOverGoDirectory(disk, paths, { clock: systemClock, logger: silentLogger });
  } catch (cause) {
    if (!(cause instanceof DataDirError)) throw cause;
    const text = cause.message.replaceAll(paths.snap, from.snap).replaceAll(paths.data, from.data);
    throw new OfflineError(text, { cause });
  }
  const start = lastValidSnapshot(disk, from.wal) ?? { index: 0, term: 0 };
  const { entries } = readLog(disk, from.wal, start);
  if (start.index === 0) dropDamaged(disk, paths);
  else requireSoundStore(disk, paths.storeFile);
  const backend = await openLmdbBackend(paths.store);
  try {
    const { consistentIndex } = backend.boundary;
    if (consistentIndex < start.index) {
      throw new OfflineError(
        `the store in ${from.snap} ends at entry ${consistentIndex}, but the WAL in ${from.wal} ` +
          `starts after entry ${start.index}; use another copy of the directory`,
      );
    }
    replayEntries(
      backend,
      entries.filter(({ index }) => index > consistentIndex),
    );
    await backend.commit();
  } finally {
    await backend.close();
  }
  return paths.storeFile;
}

function copyStores(disk: Disk, from: DataPaths, to: DataPaths): void {
  disk.makeDirectory(to.snap, DIRECTORY_MODE);
  copyDirectory(disk, from.snap, to.snap, /^db$|\.snap(?:\.db)?$/);
  for (const name of disk.list(from.snap).filter((each) => STORES.test(each))) {
    disk.makeDirectory(join(to.snap, name), DIRECTORY_MODE);
    copyDirectory(disk, join(from.snap, name), join(to.snap, name), /^data\.mdb$/);
  }
}

/** A WAL from the beginning makes up for a store that is corrupt or missing. */
function dropDamaged(disk: Disk, { store, storeFile }: DataPaths): void {
  try {
    if (disk.stat(storeFile) !== undefined) return requireSoundStore(disk, storeFile);
  } catch (cause) {
    if (!(cause instanceof OfflineError)) throw cause;
  }
  disk.removeTree(store);
  disk.makeDirectory(store, DIRECTORY_MODE);
}
