// SPDX-License-Identifier: Apache-2.0
//
// Checks a stopped store, and rebuilds its derived tables from etcd's tables.

import { join } from "node:path";
import type { Clock } from "../../base/contracts/clock.ts";
import type { Disk, DiskFile } from "../../base/contracts/disk.ts";
import { silentLogger } from "../../base/contracts/logger.ts";
import { DIRECTORY_MODE } from "../../base/file-modes.ts";
import {
  CorruptionError,
  compactingDirectory,
  lmdbFormat,
  placeCopy,
  readOnlyBackend,
  readStore,
} from "../../core/backend/index.ts";
import { MvccStore } from "../../core/mvcc/index.ts";
import { importStoreRows } from "./import-rows.ts";

/** Reads all pages of a store. Throws a `CorruptionError`, which `isDerived` only if all corruption is. */
export function verifyPages(file: DiskFile): void {
  const found: CorruptionError[] = [];
  readStore(file).check((problem, place) => found.push(new CorruptionError(problem, place)));
  const ofRows = found.filter(({ isDerived }) => !isDerived);
  const corruption = ofRows.find(({ isInValue }) => !isInValue) ?? ofRows[0] ?? found[0];
  if (corruption !== undefined) throw corruption;
}

/** Compares the derived tables with the rows. Throws a `CorruptionError`. */
export function checkDerivedTables(file: DiskFile): void {
  // Opening adds, in memory, what the index lacks after a crash.
  const check = new MvccStore(readOnlyBackend(file)).beginIndexCheck();
  while (check.step());
}

/** Verifies the pages, then compares the derived tables with the rows. Throws a `CorruptionError`. */
export function verifyStore(file: DiskFile): void {
  verifyPages(file);
  checkDerivedTables(file);
}

/**
 * Replaces a stopped store by a copy of its rows with new derived tables. A crash leaves one of the
 * two. Rejects with a `CorruptionError`, and changes nothing, if the rows are corrupt.
 */
export async function rebuildDerivedTables(disk: Disk, store: string, clock: Clock): Promise<void> {
  const copy = compactingDirectory(store);
  disk.removeTree(copy);
  disk.makeDirectory(copy, DIRECTORY_MODE);
  const file = disk.open(join(store, lmdbFormat.DATA_FILE), "read");
  try {
    await importStoreRows(disk, copy, readStore(file), { clock, logger: silentLogger });
  } catch (error) {
    disk.removeTree(copy);
    throw error;
  } finally {
    file.close();
  }
  placeCopy(store);
}
