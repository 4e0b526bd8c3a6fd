// SPDX-License-Identifier: Apache-2.0

import { basename, join } from "node:path";
import type { Disk } from "../../../base/contracts/disk.ts";
import { DIRECTORY_MODE } from "../../../base/file-modes.ts";
import { type Backend, openLmdbBackend, readOnlyBackend } from "../../../core/backend/index.ts";
import { BoltError } from "../../../core/bolt/index.ts";
import { EtcdDbError } from "../../../core/etcd-db/index.ts";
import type { Member } from "../../../core/membership/index.ts";
import { databaseFileName } from "../../../core/snap/index.ts";
import { Wal } from "../../../core/wal/index.ts";
import { type ImportDependencies, importRows } from "../../../member/conversion/index.ts";
import { rescue } from "../check-position.ts";
import { DataDirError, type DataPaths } from "../data-dir.ts";
import { corrupt, type GoDatabase, openGoDatabase } from "./go-database.ts";
import { type GoLog, readGoLog, rebuildMembership, termAt } from "./go-log.ts";
import { checkServed, isAuthEnabled, version2Problem } from "./served-directory.ts";

const CALLER = "takeover/import-database.ts";

export interface TakeoverDependencies extends ImportDependencies {
  /** Rejects if the member's peers cannot run together with this version. */
  readonly checkPeers?: (peers: readonly Member[], hasAuth: boolean) => Promise<void>;
  /** Throws if this member could not serve the imported store, which it only reads. */
  readonly checkImported?: (store: Backend) => void;
  /** Whether keys of the v2 API may be left behind. */
  readonly dropsV2Keys?: boolean;
}

/** Checks the database against the WAL, and copies it into a new store in `importing`. */
export async function importDatabase(
  disk: Disk,
  paths: DataPaths,
  importing: string,
  dependencies: TakeoverDependencies,
): Promise<void> {
  const { clock, logger } = dependencies;
  if (!Wal.exists(disk, paths.wal)) {
    throw new DataDirError(
      `data directory ${paths.data} has a database of Go etcd, but there is no WAL in ` +
        `${paths.wal}; set --wal-dir as for Go etcd, or restore the WAL; ` +
        `${rescue(paths.goDatabase)}`,
    );
  }
  const startMs = clock.monotonicMs();
  const log = readGoLog(disk, paths);
  const path = databasePath(disk, paths, log);
  if (path === undefined) throw behindSnapshot(disk, paths, log);
  logger.log("info", CALLER, "taking over the data directory of Go etcd", { database: path });
  const file = disk.open(path, "read");
  try {
    const database = openGoDatabase(file);
    const { consistentIndex, term } = database;
    checkReach(paths, path, log, consistentIndex);
    const peers = await checkServed(disk, paths, database, log);
    const loss = dependencies.dropsV2Keys ? undefined : version2Problem(disk, paths, log);
    if (loss !== undefined) throw new DataDirError(loss);
    await dependencies.checkPeers?.(peers, isAuthEnabled(database.reader));
    disk.makeDirectory(importing, DIRECTORY_MODE);
    const boundary = { consistentIndex, term: term === 0 ? termAt(log, consistentIndex) : term };
    const options = { boundary, withMembership: database.hasMembership };
    const rows = await importRows(disk, importing, database.reader, options, dependencies);
    await completeMembership(disk, paths, importing, database, log);
    checkImported(disk, paths, importing, dependencies);
    const tookMs = Math.round(clock.monotonicMs() - startMs);
    const fields = {
      rows,
      took: `${tookMs}ms`,
      "consistent-index": consistentIndex,
    };
    logger.log("info", CALLER, "imported the database of Go etcd", fields);
  } catch (cause) {
    if (cause instanceof BoltError || cause instanceof EtcdDbError) throw corrupt(path, cause);
    throw cause;
  } finally {
    file.close();
  }
  disk.syncDirectory(importing);
}

function checkImported(
  disk: Disk,
  { storeFile }: DataPaths,
  store: string,
  dependencies: TakeoverDependencies,
): void {
  if (dependencies.checkImported === undefined) return;
  const file = disk.open(join(store, basename(storeFile)), "read");
  try {
    dependencies.checkImported(readOnlyBackend(file));
  } finally {
    file.close();
  }
}

/** The database never gets ahead of the WAL: a WAL that ends earlier has lost its end. */
function checkReach(
  paths: DataPaths,
  database: string,
  { start, entries }: GoLog,
  consistentIndex: number,
): void {
  const last = entries.at(-1)?.index ?? start.index;
  if (consistentIndex <= last) return;
  throw new DataDirError(
    `the database ${database} has applied entry ${consistentIndex}, but the WAL in ${paths.wal} ` +
      `ends at entry ${last}; the WAL was lost or replaced: restore both from the same backup`,
  );
}

/** Adds rows that older databases lack. */
async function completeMembership(
  disk: Disk,
  paths: DataPaths,
  store: string,
  { consistentIndex, hasMembership }: GoDatabase,
  log: GoLog,
): Promise<void> {
  if (hasMembership) return;
  const backend = await openLmdbBackend(store);
  try {
    rebuildMembership(disk, paths, backend, log, consistentIndex);
    await backend.commit();
  } finally {
    await backend.close();
  }
}

/**
 * The member's database or, if it is older than the snapshot that the WAL starts from, the one that
 * came with the snapshot and has not replaced it yet; undefined if that is missing.
 */
export function databasePath(disk: Disk, paths: DataPaths, { start }: GoLog): string | undefined {
  if (consistentIndexOf(disk, paths.goDatabase) >= start.index) return paths.goDatabase;
  const received = join(paths.snap, databaseFileName(start.index));
  return disk.stat(received) === undefined ? undefined : received;
}

function consistentIndexOf(disk: Disk, path: string): number {
  const file = disk.open(path, "read");
  try {
    return openGoDatabase(file).consistentIndex;
  } finally {
    file.close();
  }
}

function behindSnapshot(disk: Disk, paths: DataPaths, { start: { index } }: GoLog): DataDirError {
  const own = paths.goDatabase;
  const received = join(paths.snap, databaseFileName(index));
  return new DataDirError(
    `the database ${own} ends at entry ${consistentIndexOf(disk, own)}, but the WAL in ` +
      `${paths.wal} starts after the snapshot at entry ${index}, and ${received} is missing ` +
      "(snap: snapshot file doesn't exist); restore the data directory from a snapshot, or " +
      "replace this member",
  );
}
