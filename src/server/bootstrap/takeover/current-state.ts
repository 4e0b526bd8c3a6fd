// SPDX-License-Identifier: Apache-2.0
//
// A rollback to etcd by hand leaves our store next to etcd's database. Either may be outdated, or
// belong to another history than the WAL: two histories can share index and term. One of them is
// chosen only on evidence:
//   1. the position of the other one is not in the WAL; or
//   2. replaying the WAL turns the older one into the newer one, so the choice does not matter; or
//   3. the WAL begins at the first entry, and replaying it gives this one.
// Replays run on copies. Without evidence the start is refused.

import { join } from "node:path";
import type { Disk } from "../../../base/contracts/disk.ts";
import { silentLogger } from "../../../base/contracts/logger.ts";
import { copyDirectory } from "../../../base/copy-directory.ts";
import { errorText } from "../../../base/error-text.ts";
import { DIRECTORY_MODE } from "../../../base/file-modes.ts";
import { type Boundary, markStore, openLmdbBackend } from "../../../core/backend/index.ts";
import { Wal } from "../../../core/wal/index.ts";
import type { ImportDependencies } from "../../../member/conversion/index.ts";
import { replayEntries } from "../../../member/conversion/index.ts";
import { checkStore } from "../check-store.ts";
import { DataDirError, type DataPaths } from "../data-dir.ts";
import { openGoDatabase } from "./go-database.ts";
import { type GoLog, readGoLog, termAt } from "./go-log.ts";
import { databasePath, importDatabase } from "./import-database.ts";
import { isCopyOf, stateDigest } from "./state-digest.ts";

export type Holder = "store" | "database";

/**
 * Which of the two belongs to the WAL. Writes only into `scratch`, which it removes. Rejects with a
 * `DataDirError` if that cannot be established.
 */
export async function currentState(
  disk: Disk,
  paths: DataPaths,
  scratch: string,
  dependencies: ImportDependencies,
): Promise<Holder> {
  try {
    return await choose(disk, paths, scratch, { clock: dependencies.clock, logger: silentLogger });
  } catch (cause) {
    throw new DataDirError(
      `${paths.snap} has both a database of Go etcd (db) and a store of etcdx (store.lmdb), and ` +
        `it is not certain which one belongs to the WAL: ${errorText(cause)}. Nothing was ` +
        "changed. If Go etcd was the last to serve clients from this directory, move store.lmdb " +
        "out of it; if etcdx was, move db out of it. If in doubt, replace this member",
      { cause },
    );
  } finally {
    disk.removeTree(scratch);
  }
}

async function choose(
  disk: Disk,
  paths: DataPaths,
  scratch: string,
  dependencies: ImportDependencies,
): Promise<Holder> {
  const store = checkStore(disk, paths)?.boundary;
  if (store === undefined) return "database";
  if (!Wal.exists(disk, paths.wal)) throw new Error(`there is no WAL in ${paths.wal}`);
  const log = readGoLog(disk, paths);
  const database = databaseBoundary(disk, paths, log);
  const hasDatabase = database !== undefined && isInLog(log, database);
  if (!isInLog(log, store)) {
    if (hasDatabase) return "database";
    throw new Error("the last applied entry of neither is in the WAL");
  }
  if (!hasDatabase) return "store";
  // An interrupted takeover needs no disk space for copies.
  if (store.consistentIndex === database.consistentIndex && isCopyOf(disk, paths)) return "store";
  const index = Math.max(store.consistentIndex, database.consistentIndex);
  const digestOf = async (fill: () => unknown): Promise<string> => {
    disk.removeTree(scratch);
    disk.makeDirectory(scratch, DIRECTORY_MODE);
    await fill();
    return digestAt(scratch, log, index);
  };
  const ofDatabase = await digestOf(() => importDatabase(disk, paths, scratch, dependencies));
  const ofStore = await digestOf(() => {
    copyDirectory(disk, paths.store, scratch, /^data\.mdb$/);
    markStore(disk, join(scratch, "data.mdb"));
  });
  if (ofStore === ofDatabase) return "store";
  const ofLog = log.start.index === 0 ? await digestOf(() => {}) : undefined;
  if (ofLog === ofStore) return "store";
  if (ofLog === ofDatabase) return "database";
  throw new Error(`they hold different data at entry ${index}`);
}

/** Undefined for a database that etcd only just created, or one from before the WAL's snapshot. */
function databaseBoundary(disk: Disk, paths: DataPaths, log: GoLog): Boundary | undefined {
  if (disk.stat(paths.goDatabase)?.size === 0) return undefined;
  const path = databasePath(disk, paths, log);
  if (path === undefined) return undefined;
  const file = disk.open(path, "read");
  try {
    const { consistentIndex, term } = openGoDatabase(file);
    return { consistentIndex, term };
  } finally {
    file.close();
  }
}

function isInLog(log: GoLog, { consistentIndex, term }: Boundary): boolean {
  const last = log.entries.at(-1)?.index ?? log.start.index;
  if (consistentIndex < log.start.index || consistentIndex > last) return false;
  // etcd 3.4 stores no term, and a restored database keeps the term of the earlier cluster.
  const isAtStart = consistentIndex === log.start.index;
  return term === 0 || isAtStart || term === termAt(log, consistentIndex);
}

/** The digest of the store in `directory` after the WAL's entries up to `index`. */
async function digestAt(directory: string, { entries }: GoLog, index: number): Promise<string> {
  const backend = await openLmdbBackend(directory);
  try {
    const { consistentIndex } = backend.boundary;
    const missing = entries.filter((each) => each.index > consistentIndex && each.index <= index);
    return stateDigest(backend, replayEntries(backend, missing));
  } finally {
    await backend.close();
  }
}
