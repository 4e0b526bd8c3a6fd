// SPDX-License-Identifier: Apache-2.0
//
// The only file that imports the `lmdb` package: an environment as our tables, opened once by the
// main thread for reading and once by the writer thread. Reads use only its read transactions, which
// keep pages from being reused; pages/leaves.ts reads the pages.
//
// What we rely on, as tested with lmdb 3.5 (crash.test.ts, backend.test.ts):
//   - a transaction is atomic when the process is killed at any point;
//   - `transactionSync` with `COMMIT_THEN_FLUSH` returns after fdatasync and after a mark of the
//     flushed state was written with O_DSYNC;
//   - with `safeRestore`, opening returns to the marked state, whose pages are not reused before
//     the next mark: whatever part of an unfinished commit has reached the disk, the last marked
//     state is complete. Without the option the package trusts the page cache until the next boot,
//     and the same test finds a torn state;
//   - an open snapshot prevents freed pages from being reused: the file grows by whole commits.
// What we do not use: asynchronous puts, which cost the main thread about 1 us and the process
// about 3 us each, while a copy into a buffer for the writer thread costs 0.05 us and 1.1 us; and
// values in a SharedArrayBuffer, whose address the package takes to be null.

import { closeSync, openSync, writeSync } from "node:fs";
import { join } from "node:path";
import { open } from "lmdb";
import { equalBytes } from "../../../base/bytes.ts";
import { failpoint } from "../../../base/failpoint.ts";
import { FILE_MODE } from "../../../base/file-modes.ts";
import { invariant } from "../../../base/invariant.ts";
import { NodeDisk } from "../../../platform/node-disk.ts";
import { pageCacheOf } from "../../../platform/page-cache.ts";
import { LayoutError } from "../backend.ts";
import type { BaseStore, BaseView } from "../base-store.ts";
import { type OperationVisitor, visitOperations } from "../buffer/operation-log.ts";
import type { SortedOperations } from "../buffer/sorted-operations.ts";
import type { CorruptionError } from "../corruption.ts";
import { isDataTable, rowDataBytes } from "../data-bytes.ts";
import {
  CACHED_BRANCHES,
  CACHED_PAGES,
  FREE_ENTRIES_LOADED_MAX,
  FREE_ENTRIES_RETAINED_MAX,
} from "../limits.ts";
import { ChecksumKeeper } from "../pages/checksum-keeper.ts";
import { PageChecksums, verifiedFile } from "../pages/checksums.ts";
import { DATA_COUNT_KEY, type DataCount, dataCountRow } from "../pages/data-count.ts";
import { DATA_FILE, PAGE_BYTES } from "../pages/format.ts";
import { descriptorBytes, LeafReader } from "../pages/leaves.ts";
import { metaOfState, newestMeta } from "../pages/meta.ts";
import { RowCounts } from "../pages/row-counts.ts";
import { SliceReads } from "../pages/slice-reads.ts";
import { LmdbState } from "../pages/state.ts";
import { WRITER_KEY, WRITER_TABLE, writerRow } from "../pages/stored-state.ts";
import type { StoreBytes } from "../pages/tree-page.ts";
import { isIndexTable, TABLE_NUMBERS, TABLES } from "../tables.ts";

/** The package's flags for a transaction that is committed and flushed at once. */
const COMMIT_THEN_FLUSH = 0x10002;
/** Address space reserved at the start; LMDB maps more if the file outgrows it. */
const MAP_BYTES = 4 * 1024 * 1024 * 1024;
const DATABASES_MAX = 32;
/** A store without rows, which gets all its checksums when it is opened, is smaller. */
const NEW_STORE_PAGES_MAX = 256;
/** Incremented when rows get a layout that earlier versions of this program misread. */
export const LAYOUT = 1;
const LAYOUT_TABLE = "layout";
const LAYOUT_KEY = Uint8Array.of(0);
const APPEND = { append: true };
const BINARY = { encoding: "binary", keyEncoding: "binary" };

/** The package's interface where its own declarations are narrower than its behaviour. */
interface Transaction {
  done(): void;
}

/** A state, and the read transaction that keeps its pages until its last user releases it. */
interface Snapshot {
  readonly transaction: Transaction;
  readonly state: LmdbState;
  users: number;
}

interface Rows {
  getBinary(key: Uint8Array): Uint8Array | undefined;
  putSync(key: Uint8Array, value: Uint8Array, options?: { readonly append: boolean }): boolean;
  removeSync(key: Uint8Array): boolean;
  getStats(): { readonly entryCount: number };
}

interface Root extends Rows {
  openDB(options: object): Rows;
  useReadTransaction(): Transaction;
  resetReadTxn(): void;
  transactionSync(action: () => void, flags: number): void;
  close(): Promise<void>;
}

/** Whether to execute an operation on the key at [keyStart, keyEnd). */
export type OperationFilter = (
  table: number,
  buffer: Buffer,
  keyStart: number,
  keyEnd: number,
) => boolean;

const anyOperation: OperationFilter = () => true;

export class LmdbEnvironment {
  readonly checksums: PageChecksums;
  readonly slices: SliceReads;
  readonly rowCounts: RowCounts;
  /** Called before a read throws. */
  onCorruption: (corruption: CorruptionError) => void = () => {};
  /** Called before the first slice. */
  openPageCache = pageCacheOf;
  readonly #root: Root;
  readonly #path: string;
  /** Undefined after `close`: the number may belong to another file then. */
  #descriptor: number | undefined;
  readonly #file: StoreBytes;
  readonly #leaves: LeafReader;
  readonly #writerRows: Rows;
  #keeper: ChecksumKeeper | undefined;
  readonly #tables: readonly Rows[];
  /** Whether index rows of the current batch are probably the last of their tables. */
  #appendsIndex = false;
  #hasOperations = false;
  #dataCount: DataCount | undefined;
  /** What the current transaction adds to the data bytes. */
  #addedBytes = 0;
  /** The state that reads see, until `refresh`. */
  #held: Snapshot | undefined;
  /** Earlier states whose last view is closed. There are no more than the views that were open at once. */
  readonly #unused: Snapshot[] = [];

  /**
   * Without `checksums`, the pages that exist have none. `layout` pretends to be another version of
   * this program, for tests.
   */
  constructor(directory: string, checksums?: PageChecksums, layout = LAYOUT) {
    const options = {
      path: directory,
      noSubdir: false,
      maxDbs: DATABASES_MAX,
      mapSize: MAP_BYTES,
      pageSize: PAGE_BYTES,
      // Never opens the last committed state, always the last one known to be on disk: otherwise
      // the package would trust the page cache until the next boot.
      safeRestore: true,
      // Otherwise each page fault reads the device's whole read-ahead window, and evicts as much.
      noReadAhead: true,
      maxFreeSpaceToLoad: FREE_ENTRIES_LOADED_MAX,
      maxFreeSpaceToRetain: FREE_ENTRIES_RETAINED_MAX,
      permissionsMode: FILE_MODE,
    };
    const root = open(options) as unknown as Root;
    this.#path = join(directory, DATA_FILE);
    const descriptor = openSync(this.#path, "r+");
    this.#root = root;
    this.#descriptor = descriptor;
    const file = descriptorBytes(descriptor, this.#path);
    this.slices = new SliceReads(file, () => this.openPageCache(descriptor));
    this.#file = whileOpen(this.slices.file, () => this.#descriptor !== undefined);
    try {
      // Must come before anything else is opened, since opening creates what is missing.
      this.#checkLayout(root.openDB({ name: LAYOUT_TABLE, ...BINARY }), layout);
      this.#tables = TABLES.map((name) => root.openDB({ name, ...BINARY }));
      this.#writerRows = root.openDB({ name: WRITER_TABLE, ...BINARY });
      this.checksums = this.#usableChecksums(checksums);
    } catch (error) {
      closeSync(descriptor);
      void root.close();
      throw error;
    }
    const verified = verifiedFile(this.#file, this.checksums);
    this.#leaves = new LeafReader(verified, this.checksums, CACHED_PAGES, CACHED_BRANCHES);
    this.rowCounts = new RowCounts(this.#leaves);
  }

  #usableChecksums(given: PageChecksums | undefined): PageChecksums {
    const { state, pages } = newestMeta(this.#file);
    // Opening has changed the state if it has created a table.
    if (given !== undefined && equalBytes(given.state, state)) return given;
    const checksums = new PageChecksums();
    checksums.state.set(state);
    if (
      pages <= NEW_STORE_PAGES_MAX &&
      this.#tables.every((rows) => rows.getStats().entryCount === 0)
    ) {
      checksums.compute(0, this.#file.read(0, pages * PAGE_BYTES));
      checksums.isComplete = true;
    }
    return checksums;
  }

  /** Refuses a store with a later layout; a new one gets this program's. */
  #checkLayout(rows: Rows, layout: number): void {
    const row = rows.getBinary(LAYOUT_KEY);
    if (row === undefined) {
      const write = (): void => {
        rows.putSync(LAYOUT_KEY, Uint8Array.of(layout));
      };
      this.#root.transactionSync(write, COMMIT_THEN_FLUSH);
      return;
    }
    const found = row[0] ?? 0;
    if (found <= layout) return;
    throw new LayoutError(
      `its layout ${found} is newer than layout ${layout} of this version: start the version ` +
        "that wrote it, or a later one",
    );
  }

  /**
   * Reads see one state from the first of them until `refresh`; call this before another thread
   * writes. The package's own read transaction would cost a timer, and a new one every millisecond.
   */
  hold(): LmdbState {
    return this.#snapshot().state;
  }

  /** From now on reads see everything committed so far, by any thread. */
  refresh(): void {
    this.#root.resetReadTxn();
    this.#releaseSnapshots();
  }

  #releaseSnapshots(): void {
    for (const snapshot of this.#unused.splice(0)) release(snapshot);
    if (this.#held !== undefined) release(this.#held);
    this.#held = undefined;
  }

  #snapshot(): Snapshot {
    if (this.#held !== undefined) return this.#held;
    const meta = metaOfState(this.checksums.state);
    const report = (corruption: CorruptionError): void => this.onCorruption(corruption);
    const state = new LmdbState(this.#leaves, meta, report, this.rowCounts);
    // The package's cached read transaction may be outdated.
    this.#root.resetReadTxn();
    this.#held = { transaction: this.#root.useReadTransaction(), state, users: 1 };
    return this.#held;
  }

  /** The state that reads see now, until the view is closed. */
  pin(): BaseView & Pick<BaseStore, "get"> {
    const snapshot = this.#snapshot();
    const { state } = snapshot;
    const descriptor = this.#descriptor;
    invariant(descriptor !== undefined, "a closed store is not read");
    snapshot.users++;
    return {
      get: (table, key) => state.get(table, key),
      scan: (table, from, to, visit) => state.scan(table, from, to, visit),
      shared: {
        descriptor,
        path: this.#path,
        checksums: this.checksums.memory,
        state: state.meta.state,
      },
      // Ending a transaction writes to the lock file, which blocks on a frozen file system. So that
      // waits for `refresh`, which follows a write that has succeeded.
      close: () => (snapshot.users > 1 ? release(snapshot) : void this.#unused.push(snapshot)),
    };
  }

  /** Only the thread that writes may use it. */
  get keeper(): ChecksumKeeper {
    this.#keeper ??= new ChecksumKeeper(new NodeDisk(), this.#file, this.checksums);
    return this.#keeper;
  }

  /** The data bytes of the last commit. Only the thread that writes may use it. */
  get dataCount(): DataCount {
    this.#dataCount ??= this.keeper.readDataCount();
    return this.#dataCount;
  }

  /** Executes packed operations as one transaction and returns when it is durable. */
  write(chunks: readonly Uint8Array[], isWanted: OperationFilter = anyOperation): void {
    failpoint("beforeStartDBTxn");
    this.#transact(() => {
      failpoint("afterStartDBTxn");
      visitOperations(chunks, (table, isPut, buffer, keyStart, valueStart, valueEnd) => {
        if (!isWanted(table, buffer, keyStart, valueStart)) return;
        this.#execute(table, isPut, buffer, keyStart, valueStart, valueEnd);
      });
      failpoint("beforeCommit");
    });
    failpoint("afterCommit");
  }

  /**
   * An empty write, which waits while the file system is frozen. LMDB would wait in a page fault on its
   * lock file instead, and that blocks the main thread as soon as it starts a process, such as a backup.
   */
  #waitWhileFrozen(): void {
    invariant(this.#descriptor !== undefined, "a closed store is not written");
    writeSync(this.#descriptor, "");
  }

  /** Every transaction runs here, so that its pages get their checksums. */
  #transact(action: () => void): void {
    this.#waitWhileFrozen();
    const { keeper } = this;
    const transaction = keeper.begin();
    const { bytes, isExact } = this.dataCount;
    this.#hasOperations = false;
    this.#addedBytes = 0;
    this.#root.transactionSync(() => {
      action();
      if (!this.#hasOperations) return;
      this.#writerRows.putSync(WRITER_KEY, writerRow(transaction));
      if (!isExact) return;
      this.#writerRows.putSync(DATA_COUNT_KEY, dataCountRow(transaction, bytes + this.#addedBytes));
    }, COMMIT_THEN_FLUSH);
    this.#dataCount = { bytes: bytes + this.#addedBytes, isExact };
    failpoint("xBeforeChecksums");
    keeper.end();
  }

  /** The table in which an operation on this key is about to be executed. */
  #changing(table: number, key: Uint8Array): Rows {
    this.keeper.verifyPath(table, key);
    this.#hasOperations = true;
    return this.#table(table);
  }

  /** Writes one transaction of puts in order of table and key, all of them after the existing rows. */
  append(chunks: readonly Uint8Array[]): void {
    this.#transact(() => {
      visitOperations(chunks, (table, _isPut, buffer, keyStart, valueStart, valueEnd) => {
        const key = buffer.subarray(keyStart, valueStart);
        const value = buffer.subarray(valueStart, valueEnd);
        const isBehind = this.#changing(table, key).putSync(key, value, APPEND);
        invariant(isBehind, () => `a row out of order in ${TABLES[table]}`);
        this.#addedBytes += rowDataBytes(table, key.length, buffer, valueStart, valueEnd);
      });
    });
  }

  /**
   * Where a transaction that begins with operation `from` has to end, to change about so many leaf
   * pages. An operation changes one page at most; neighbouring keys share pages.
   */
  indexStepEnd(operations: SortedOperations, from: number, pages: number): number {
    const first = operations.rowAt(from);
    if (first === undefined) return from;
    const { table, key } = first;
    this.#waitWhileFrozen();
    const state = this.hold();
    const tree = state.tree(table);
    const rows = Math.ceil((pages * tree.rows) / Math.max(1, tree.pages));
    const bound = state.count(table, { from: key, to: undefined }, rows).next;
    // A view left open would keep the store from reusing its free pages.
    this.refresh();
    let to = from;
    for (let bytes = 0; to < operations.length && bytes < pages * PAGE_BYTES; to++) {
      if (to - from >= pages && !operations.isBefore(to, table, bound)) break;
      bytes += operations.bytesAt(to);
    }
    return to;
  }

  /** Executes some operations on index tables as one transaction, and returns when it is durable. */
  writeIndex(
    operations: SortedOperations,
    from: number,
    to: number,
    isWanted: OperationFilter = anyOperation,
  ): void {
    failpoint("xIndexBetweenTxns");
    this.#appendsIndex = true;
    const execute: OperationVisitor = (table, isPut, buffer, keyStart, valueStart, valueEnd) => {
      if (!isWanted(table, buffer, keyStart, valueStart)) return;
      this.#execute(table, isPut, buffer, keyStart, valueStart, valueEnd);
    };
    this.#transact(() => {
      for (let at = from; at < to; at++) operations.visit(at, execute);
    });
  }

  #execute(
    number: number,
    isPut: boolean,
    buffer: Buffer,
    keyStart: number,
    valueStart: number,
    valueEnd: number,
  ): void {
    const key = buffer.subarray(keyStart, valueStart);
    const table = this.#changing(number, key);
    if (!isPut) {
      const bytes = this.#dataBytesOf(number, key);
      if (table.removeSync(key)) this.#addedBytes -= bytes;
      return;
    }
    this.#addedBytes += rowDataBytes(number, key.length, buffer, valueStart, valueEnd);
    const value = buffer.subarray(valueStart, valueEnd);
    // Appending fills pages completely; LMDB refuses it if the key is not the greatest.
    const appends = number === TABLE_NUMBERS.key || (isIndexTable(number) && this.#appendsIndex);
    if (appends && table.putSync(key, value, APPEND)) return;
    this.#appendsIndex = false;
    this.#addedBytes -= this.#dataBytesOf(number, key);
    table.putSync(key, value);
  }

  /** What a row counts within the current transaction; 0 if there is none. */
  #dataBytesOf(table: number, key: Uint8Array): number {
    if (!isDataTable(table)) return 0;
    // A revision never changes, so its leaf has the size. LMDB would read all pages of the value.
    const stored = table === TABLE_NUMBERS.key ? this.keeper.dataBytesOf(table, key) : undefined;
    if (stored !== undefined) return stored;
    const value = this.#table(table).getBinary(key);
    return value === undefined ? 0 : rowDataBytes(table, key.length, value, 0, value.length);
  }

  async close(): Promise<void> {
    this.#releaseSnapshots();
    this.#keeper?.close();
    if (this.#descriptor !== undefined) closeSync(this.#descriptor);
    this.#descriptor = undefined;
    await this.#root.close();
  }

  #table(number: number): Rows {
    return this.#tables[number] as Rows;
  }
}

function release(snapshot: Snapshot): void {
  if (--snapshot.users === 0) snapshot.transaction.done();
}

function whileOpen(file: StoreBytes, isOpen: () => boolean): StoreBytes {
  return {
    ...file,
    readInto: (target, position) => {
      invariant(isOpen(), "a closed store is not read");
      return file.readInto(target, position);
    },
  };
}
