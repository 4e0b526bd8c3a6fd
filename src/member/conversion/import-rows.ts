// SPDX-License-Identifier: Apache-2.0

import { setImmediate as nextTurn } from "node:timers/promises";
import { META_KEYS } from "../../api/storage-schema.ts";
import type { Clock } from "../../base/contracts/clock.ts";
import { type Disk, type DiskFile, UNSYNCED_BYTES_MAX } from "../../base/contracts/disk.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { FILE_MODE } from "../../base/file-modes.ts";
import {
  type Boundary,
  createLmdbStore,
  ETCD_TABLES,
  type EtcdTable,
  etcdValue,
  type LmdbFile,
  LmdbLoad,
  lmdbFormat,
} from "../../core/backend/index.ts";
import type { BoltReader } from "../../core/bolt/index.ts";
import { type BucketEdit, editedPairs, KeyRows } from "../../core/etcd-db/index.ts";
import { KeyRowImporter } from "../../core/mvcc/index.ts";
import { ImportStore } from "./import-store.ts";
import { StagedRows } from "./staged-rows.ts";

const CALLER = "member/conversion/import-rows.ts";
const PROGRESS_INTERVAL_MS = 2000;

/** After this many rows the loop gets a turn, for signals and to report progress. */
const ROWS_PER_TURN = 4096;
/** Size of a segment sorted in memory. */
const SEGMENT_BYTES = 2 << 20;
/** Directory for sorting the rows, beside the store. */
const SCRATCH_NAME = "import.tmp";

/** Tables whose rows members of 3.4 and 3.5 do not read. */
const MEMBERSHIP_TABLES: ReadonlySet<EtcdTable> = new Set([
  "members",
  "members_removed",
  "cluster",
]);

export interface ImportOptions {
  /** The last applied entry of the database. */
  readonly boundary: Boundary;
  /** Whether to import `members`, `members_removed` and `cluster`. */
  readonly withMembership: boolean;
  /** Changes during the import, by bucket; for `key`, only pairs after the last one. */
  readonly edits?: ReadonlyMap<string, BucketEdit>;
}

export interface ImportDependencies {
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Builds a store with its key index from the rows in etcd's buckets, durable when this resolves.
 * The directory must be empty and is unusable until then. Returns the number of rows.
 */
export function importRows(
  disk: Disk,
  directory: string,
  reader: BoltReader,
  options: ImportOptions,
  dependencies: ImportDependencies,
): Promise<number> {
  return buildStore(disk, directory, options.boundary, dependencies, async (store, pace) => {
    for (const table of ETCD_TABLES) {
      if (table === "key") continue;
      if (!options.withMembership && MEMBERSHIP_TABLES.has(table)) continue;
      const edit = options.edits?.get(table);
      if (edit === undefined) await copyTable(reader, store, table, pace);
      else putEdited(reader, store, table, edit);
    }
    await takeRevisions(reader, store, options, pace);
  });
}

/**
 * Builds a store with its key index from etcd's tables in another store, whose derived tables are not
 * read.
 */
export function importStoreRows(
  disk: Disk,
  directory: string,
  source: Pick<LmdbFile, "get" | "each">,
  dependencies: ImportDependencies,
): Promise<number> {
  const numberAt = (key: Uint8Array): number => {
    const row = source.get("meta", key);
    return row === undefined ? 0 : Number(Buffer.from(row).readBigUInt64BE());
  };
  const consistentIndex = numberAt(META_KEYS.consistentIndex);
  const boundary = { consistentIndex, term: numberAt(META_KEYS.term) };
  return buildStore(disk, directory, boundary, dependencies, async (store, pace) => {
    const importer = new KeyRowImporter(store);
    for (const table of ETCD_TABLES) {
      source.each(table, (key, row) => {
        if (table === "key") importer.add(key, etcdValue(table, row));
        else if (!isBoundary(table, key)) store.put(table, key, row);
        pace.rows++;
        return undefined;
      });
    }
  });
}

async function buildStore(
  disk: Disk,
  directory: string,
  boundary: Boundary,
  dependencies: ImportDependencies,
  fill: (store: ImportStore, pace: Pace) => Promise<void>,
): Promise<number> {
  await createLmdbStore(directory);
  const file = disk.open(`${directory}/${lmdbFormat.DATA_FILE}`, "write");
  const scratchPath = `${directory}/${SCRATCH_NAME}`;
  const scratch = disk.open(scratchPath, "create-exclusive", FILE_MODE);
  const ahead = new SyncAhead(file);
  const pace = new Pace(dependencies, ahead);
  const store = new ImportStore(new LmdbLoad(disk, file), new StagedRows(scratch, SEGMENT_BYTES));
  try {
    await fill(store, pace);
    await store.finish(boundary, () => (pace.isDueForIndex ? pace.pause() : undefined));
    await ahead.settle();
  } finally {
    file.close();
    scratch.close();
    disk.removeFile(scratchPath);
  }
  return pace.rows;
}

async function takeRevisions(
  reader: BoltReader,
  store: ImportStore,
  { edits }: ImportOptions,
  pace: Pace,
): Promise<void> {
  const importer = new KeyRowImporter(store);
  const rows = new KeyRows(reader);
  for (let found = rows.first(); found; found = rows.next()) {
    importer.addPair(rows, rows.bytes, rows.valueStart, rows.end);
    if (pace.isDue) await pace.pause();
  }
  for (const { key, value } of edits?.get("key")?.puts ?? []) {
    if (value !== undefined) importer.add(key, value);
  }
}

/** Edited tables are small. */
function putEdited(
  reader: BoltReader,
  store: ImportStore,
  table: EtcdTable,
  edit: BucketEdit,
): void {
  editedPairs(reader, table, edit, (bytes, start, middle, end) => {
    const key = bytes.subarray(start, middle);
    if (!isBoundary(table, key)) store.put(table, key, bytes.subarray(middle, end));
  });
}

/** The store writes these two itself, with every commit. */
function isBoundary(table: EtcdTable, key: Uint8Array): boolean {
  if (table !== "meta") return false;
  return [META_KEYS.consistentIndex, META_KEYS.term].some(
    (boundary) => Buffer.compare(boundary, key) === 0,
  );
}

async function copyTable(
  reader: BoltReader,
  store: ImportStore,
  table: EtcdTable,
  pace: Pace,
): Promise<void> {
  const cursor = reader.bucket(table)?.cursor();
  if (cursor === undefined) return;
  for (let found = cursor.first(); found; found = cursor.next()) {
    if (!isBoundary(table, cursor.key)) store.put(table, cursor.key, cursor.value);
    if (pace.isDue) await pace.pause();
  }
}

/** Starts writing early, so that little is left for the final sync. */
class SyncAhead {
  readonly #file: DiskFile;
  #syncedBytes = 0;
  #isRunning = false;
  /** Rejects after a failed sync: a later one might not report the error. */
  #synced = Promise.resolve();

  constructor(file: DiskFile) {
    this.#file = file;
  }

  check(): void {
    if (this.#isRunning) return;
    const bytes = this.#file.size();
    if (bytes - this.#syncedBytes < UNSYNCED_BYTES_MAX) return;
    this.#syncedBytes = bytes;
    this.#isRunning = true;
    const sync = this.#file.datasync().finally(() => {
      this.#isRunning = false;
    });
    this.#synced = Promise.all([this.#synced, sync]).then(() => {});
    this.#synced.catch(() => {});
  }

  settle(): Promise<void> {
    return this.#synced;
  }
}

/** Yields to the loop regularly, and reports progress. */
class Pace {
  rows = 0;
  #indexRows = 0;
  readonly #dependencies: ImportDependencies;
  readonly #ahead: SyncAhead;
  #toldMs: number;

  constructor(dependencies: ImportDependencies, ahead: SyncAhead) {
    this.#dependencies = dependencies;
    this.#ahead = ahead;
    this.#toldMs = dependencies.clock.monotonicMs();
  }

  /** Counts a row; returns whether to pause before the next. */
  get isDue(): boolean {
    this.rows++;
    return this.rows % ROWS_PER_TURN === 0;
  }

  /** Counts a row that is being sorted for the index; returns whether to pause before the next. */
  get isDueForIndex(): boolean {
    this.#indexRows++;
    return this.#indexRows % ROWS_PER_TURN === 0;
  }

  async pause(): Promise<void> {
    this.#ahead.check();
    const { clock, logger } = this.#dependencies;
    const nowMs = clock.monotonicMs();
    if (nowMs - this.#toldMs >= PROGRESS_INTERVAL_MS) {
      this.#toldMs = nowMs;
      logger.log("info", CALLER, "importing the database of Go etcd", {
        rows: this.rows,
        indexed: this.#indexRows,
      });
    }
    await nextTurn();
  }
}
