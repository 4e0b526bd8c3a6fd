// SPDX-License-Identifier: Apache-2.0

import { statSync } from "node:fs";
import { dirname, join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { errorText } from "../../../base/error-text.ts";
import { DIRECTORY_MODE } from "../../../base/file-modes.ts";
import { syncPath } from "../../../base/sync-path.ts";
import { NodeDisk } from "../../../platform/node-disk.ts";
import type { DirectoryOps } from "../backend.ts";
import {
  type Backend,
  BackendError,
  type BackendOptions,
  type BitCorrection,
  type CountedPiece,
  DefragmentError,
  LayoutError,
  type RowVisitor,
  type ScrubProgress,
  StoreSpaceError,
} from "../backend.ts";
import type { BaseStore, BaseView, IndexFlush } from "../base-store.ts";
import { BufferedBackend } from "../buffer/index.ts";
import { IndexParts } from "../buffer/index-parts.ts";
import type { OperationLog } from "../buffer/operation-log.ts";
import type { RowPosition } from "../buffer/sorted-operations.ts";
import { CorruptionError } from "../corruption.ts";
import { COMMIT_BYTES, DEFRAGMENT_SPARE } from "../limits.ts";
import type { MissingPages } from "../missing-page.ts";
import { PageChecksums } from "../pages/checksums.ts";
import { correctPage } from "../pages/flipped-bit.ts";
import { CHECKSUM_FILE, DATA_FILE } from "../pages/format.ts";
import type { LmdbState } from "../pages/state.ts";
import { returnToChecksums } from "../pages/stored-state.ts";
import type { SliceTimer } from "../slice-timer.ts";
import { nextCommitBytes } from "../write-pace.ts";
import { removeLeftovers } from "./compaction.ts";
import { LmdbEnvironment } from "./environment.ts";
import { requireSpace, writeFailure } from "./space.ts";
import { WriterLink } from "./writer-link.ts";

/** An environment to read from, and the number of its open views. */
interface Reading {
  readonly environment: LmdbEnvironment;
  views: number;
}

class LmdbBase implements BaseStore {
  commitBytes = COMMIT_BYTES;
  onCorruption: (corruption: CorruptionError) => void = () => {};
  onFinding: (finding: CorruptionError) => void = () => {};
  correction: BitCorrection | undefined;
  closingFiles = 0;
  /**
   * A reader may report a page after a commit has corrected it, so one such finding is dropped for each
   * correction. If the page is corrupt again, it is found again.
   */
  readonly #corrected = new Set<number>();
  readonly #directory: string;
  readonly #spareBytes: number;
  readonly #partBytes: number | undefined;
  readonly #openPageCache: BackendOptions["openPageCache"];
  readonly #writer: WriterLink;
  #reading: Reading;
  /** Settles when the current exclusive operation is done. */
  #exclusive: Promise<void> = Promise.resolve();
  #isClosed = false;
  #hasDirectory = true;
  #rowCountsBytes = 0;

  constructor(
    directory: string,
    environment: LmdbEnvironment,
    writer: WriterLink,
    options: BackendOptions,
  ) {
    this.#directory = directory;
    this.#openPageCache = options.openPageCache;
    this.#reading = this.#beginReading(environment);
    this.#writer = writer;
    writer.onCorruption = (corruption) => this.onCorruption(corruption);
    writer.onReleased = () => this.closingFiles--;
    writer.correct = (corruption) => this.#correct(corruption);
    this.#spareBytes = options.defragmentSpareBytes ?? DEFRAGMENT_SPARE.bytes;
    this.#partBytes = options.indexPartBytes;
  }

  #beginReading(environment: LmdbEnvironment): Reading {
    environment.onCorruption = (corruption) => this.onFinding(corruption);
    if (this.#openPageCache !== undefined) environment.openPageCache = this.#openPageCache;
    environment.rowCounts.resize(this.#rowCountsBytes);
    return { environment, views: 0 };
  }

  keepRowCounts(bytes: number): void {
    this.#rowCountsBytes = bytes;
    this.#environment.rowCounts.resize(bytes);
  }

  get #state(): LmdbState {
    return this.#environment.hold();
  }

  get #environment(): LmdbEnvironment {
    return this.#reading.environment;
  }

  get(table: number, key: Uint8Array): Uint8Array | undefined {
    return this.#state.get(table, key);
  }

  scan(table: number, from: Uint8Array, to: Uint8Array | undefined, visit: RowVisitor): boolean {
    return this.#state.scan(table, from, to, visit);
  }

  count(table: number, from: Uint8Array, to: Uint8Array | undefined): number {
    return this.countSome(table, from, to, Number.POSITIVE_INFINITY).count;
  }

  countSome(
    table: number,
    from: Uint8Array,
    to: Uint8Array | undefined,
    keys: number,
    timer?: SliceTimer,
  ): CountedPiece {
    return this.#state.count(table, { from, to }, keys, timer);
  }

  keyBefore(table: number, to: Uint8Array | undefined, keys: number): Uint8Array | undefined {
    const range = { from: undefined, to, isBackwards: true };
    // A range asks for this after its count, which must not be older than its first pair.
    return this.#environment.slices.waitFor(() => this.#state.count(table, range, keys).next);
  }

  readCached(slice: () => void, missingMax: number): MissingPages | undefined {
    return this.#environment.slices.run(slice, missingMax);
  }

  rows(table: number): number {
    return this.#state.tree(table).rows;
  }

  lastKey(table: number): Uint8Array | undefined {
    return this.keyBefore(table, undefined, 0);
  }

  async write(rows: OperationLog): Promise<void> {
    // One pack per turn, so that the loop is not blocked for longer.
    for (let chunk = 0; chunk < rows.chunkCount;) {
      if (chunk > 0) await nextTurn();
      chunk = this.#writer.sendRows(rows, chunk);
    }
    const tookMs = await this.#transact(() => this.#writer.write());
    this.commitBytes = nextCommitBytes(this.commitBytes, rows.bytes, tookMs);
  }

  async writeIndex(flush: IndexFlush): Promise<void> {
    const splitting = IndexParts.of(flush.log, this.#partBytes);
    let split = splitting.next();
    for (; split.done !== true; split = splitting.next()) await nextTurn();
    const parts = split.value;
    for (let part = 0, written = 0; part <= parts.bounds.length; part++) {
      for (let chunk = 0; chunk < flush.log.chunkCount; chunk++) {
        if (chunk > 0) await nextTurn();
        this.#writer.sendIndex(parts.pack(chunk, part));
      }
      written += await this.#writePart(flush, written, parts.bounds[part]);
    }
  }

  /** Writes the operations that were sent, which all come before `end`; returns their number. */
  async #writePart(flush: IndexFlush, before: number, end?: RowPosition): Promise<number> {
    for (;;) {
      const { next, written, tookMs } = await this.#transact(
        () => this.#writer.writeIndex(flush.nextStep()),
        (progress) => flush.advance(progress.next ?? end),
      );
      if (next === undefined) return written;
      await flush.wrote(before + written, tookMs);
    }
  }

  /** Runs one transaction of the writer; `shown` is called at the moment when counts see it. */
  #transact<T>(write: () => Promise<T>, shown?: (result: T) => void): Promise<T> {
    return this.#exclusively(async () => {
      this.#environment.hold();
      const result = await write().catch((cause: unknown) => {
        throw cause instanceof CorruptionError ? cause : writeFailure(this.#directory, cause);
      });
      this.#environment.refresh();
      // This writes to the lock file, which blocks on a frozen file system: now it has just worked.
      this.#environment.hold();
      shown?.(result);
      return result;
    });
  }

  get hasAllChecksums(): boolean {
    return this.#environment.checksums.isComplete;
  }

  pageVersion(page: number): number {
    return this.#environment.checksums.versionOf(page);
  }

  scrub(): Promise<ScrubProgress> {
    return this.#exclusively(async () =>
      this.#isClosed || !this.#hasDirectory ? { pages: 0, isDone: false } : this.#writer.scrub(),
    );
  }

  correct(corruption: CorruptionError): Promise<boolean> | undefined {
    const { page } = corruption;
    if (page === undefined || this.correction?.isAllowed() !== true) return undefined;
    return this.#exclusively(
      async () => (await this.#correct(corruption)) || this.#corrected.delete(page),
    );
  }

  /** The writer thread must have no open transaction. */
  async #correct({ page }: CorruptionError): Promise<boolean> {
    if (page === undefined || this.#isClosed || !this.#hasDirectory) return false;
    if (this.correction?.isAllowed() !== true) return false;
    const isCorrected = await correctPage(this.#directory, page, this.#environment.checksums);
    if (!isCorrected) return false;
    this.#corrected.add(page);
    this.correction.corrected(page);
    return true;
  }

  leaveDirectory(): Promise<void> {
    return this.#exclusively(async () => {
      this.#hasDirectory = false;
      this.#writer.leaveDirectory();
    });
  }

  async compact(isClosing: () => boolean): Promise<void> {
    // After a replacement that has failed, the directory may hold the received store.
    if (!this.#hasDirectory) throw new DefragmentError("the store is being replaced");
    await this.#writer.copy(this.#spareBytes);
    const replaced = await this.#exclusively(async () => {
      if (this.#isClosed || isClosing()) throw new DefragmentError("the backend is closed");
      const checksums = new PageChecksums(await this.#writer.swap());
      const before = this.#reading;
      this.#reading = this.#beginReading(new LmdbEnvironment(this.#directory, checksums));
      return before;
    });
    this.#giveBack(replaced);
  }

  /**
   * Closes an environment that is not read any more: first here, then in the writer thread, because
   * the last to close does the work.
   */
  #giveBack(reading: Reading): void {
    if (reading === this.#reading || reading.views > 0 || this.#isClosed) return;
    this.closingFiles++;
    void reading.environment.close().then(() => this.#writer.release());
  }

  async #exclusively<T>(action: () => Promise<T>): Promise<T> {
    const before = this.#exclusive;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#exclusive = promise;
    await before;
    try {
      return await action();
    } finally {
      resolve();
    }
  }

  pin(): BaseView {
    const reading = this.#reading;
    const view = reading.environment.pin();
    reading.views++;
    return {
      ...view,
      close: () => {
        view.close();
        reading.views--;
        this.#giveBack(reading);
      },
    };
  }

  sizeBytes(): number {
    return this.#state.sizeBytes;
  }

  sizeInUseBytes(): number {
    return this.#state.sizeInUseBytes;
  }

  dataBytes(): number {
    return this.#writer.dataBytes;
  }

  async discard(): Promise<void> {
    await this.#exclusively(async () => {
      this.#isClosed = true;
      // First here, then in the writer thread: the last to close does the work.
      await this.#environment.close();
      await this.#writer.close();
    });
  }

  async close(): Promise<void> {
    await this.#exclusively(async () => {
      this.#isClosed = true;
      await this.#writer.close();
      await this.#environment.close();
    });
  }
}

/**
 * Creates an empty store in a directory, for `LmdbLoad` to fill. Throws a `BackendError` on
 * failure.
 */
export async function createLmdbStore(directory: string): Promise<void> {
  requireSpace(directory);
  try {
    await new LmdbEnvironment(directory).close();
  } catch (cause) {
    const text = errorText(cause);
    throw new BackendError(`make a store in ${directory}: ${text}`, { cause });
  }
}

/**
 * Opens the live store in a directory, and creates it if it is missing. Throws a `BackendError` on
 * failure.
 */
export async function openLmdbBackend(
  directory: string,
  options: BackendOptions = {},
): Promise<Backend> {
  try {
    removeLeftovers(directory);
    await ensureStore(directory, options.directoryOps ?? new NodeDisk());
    requireSpace(directory);
    const environment = new LmdbEnvironment(directory, returnToChecksums(directory));
    const writer = new WriterLink({ store: directory, checksums: environment.checksums.memory });
    await writer.ready();
    return new BufferedBackend(new LmdbBase(directory, environment, writer, options), options);
  } catch (cause) {
    if (cause instanceof LayoutError || cause instanceof StoreSpaceError) throw cause;
    const text = errorText(cause);
    throw new BackendError(`open the backend in ${directory}: ${text}`, { cause });
  }
}

// A store is created under another name, closed, and renamed when it is complete and durable. LMDB
// writes a new file in many steps, and a file left between the first two would never be synced
// again, see pages/meta.ts.

/** The directory in which a store is created. */
function stagingDirectory(store: string): string {
  return `${store}.new`;
}

/** Whether the directory has a store; an empty file does not count. */
function hasStore(directory: string): boolean {
  return (statSync(join(directory, DATA_FILE), { throwIfNoEntry: false })?.size ?? 0) > 0;
}

/** Creates an empty store in a directory that has none. Durable when this resolves. */
async function ensureStore(directory: string, directoryOps: DirectoryOps): Promise<void> {
  const staging = stagingDirectory(directory);
  directoryOps.removeTree(staging);
  if (hasStore(directory)) return;
  requireSpace(directory);
  directoryOps.makeDirectory(staging, DIRECTORY_MODE);
  try {
    await new LmdbEnvironment(staging).close();
    syncPath(join(staging, DATA_FILE));
    directoryOps.makeDirectory(directory, DIRECTORY_MODE);
    directoryOps.removeTree(join(directory, CHECKSUM_FILE));
    directoryOps.rename(join(staging, DATA_FILE), join(directory, DATA_FILE));
    directoryOps.syncDirectory(directory);
  } finally {
    directoryOps.removeTree(staging);
  }
  directoryOps.syncDirectory(dirname(directory));
}
