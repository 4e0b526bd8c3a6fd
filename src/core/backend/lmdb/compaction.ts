// SPDX-License-Identifier: Apache-2.0
//
// Defragmentation: rewrites the store without gaps while the member keeps running.
//
// The writer thread, the only one that changes the store, copies all tables in order into a second
// environment in `<store>.compacting`, a step at a time. Commits run between steps, first in the
// store and then, for rows that are already copied, in the copy (`follow`); later steps read the
// rest from the store. So after each step and each commit the copy equals the part of the store up
// to the copied position, without a view that pins old pages and without a list of changes. After
// the last table it equals the store. A step copies at least twice as much as was committed since
// the last one, so it always finishes.
//
// The swap happens between commits. Everything in the copy is flushed by then, since each step and
// commit is flushed. The store changes at the moment when the copy's `data.mdb` is renamed over the
// store's, and both files have the same state then:
//   - if killed before, the next start finds the old file, unchanged, and removes the copy;
//   - if killed afterwards, it finds the new one, complete and flushed;
//   - after a power failure it may find either, until the directory is synced. No commit is
//     accepted before that, so both have everything that was acknowledged. If that sync fails, it
//     is unknown which of the two a later start will find, and the store accepts no more commits.
// The checksums are renamed after the data file; after a crash in between, the next start does that.
// The lock file is renamed last. It is irrelevant while no process has the store
// open, so a crash between the two renames does no harm. All threads identify their environment by
// the inode of the data file, so views of the old one stay valid until they are closed; then the
// writer thread closes it, since freeing a large file takes time.
//
// The copy must not take the space that the log needs: it does not start if there is too little
// space, and stops when only a margin is left, which grows with the size of the commits.

import { existsSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { EMPTY_BYTES } from "../../../base/bytes.ts";
import { failpoint } from "../../../base/failpoint.ts";
import { invariant } from "../../../base/invariant.ts";
import { leastCopyBytes } from "../../../base/space.ts";
import { syncPath } from "../../../base/sync-path.ts";
import { OperationLog } from "../buffer/operation-log.ts";
import type { SortedOperations } from "../buffer/sorted-operations.ts";
import { DEFRAGMENT_SPARE } from "../limits.ts";
import { CHECKSUM_FILE, DATA_FILE } from "../pages/format.ts";
import { TABLES } from "../tables.ts";
import { LmdbEnvironment } from "./environment.ts";
import { spaceLeft } from "./space.ts";

/** Amount copied between two commits; more if the commits are larger. */
const STEP_BYTES = 2 * 1024 * 1024;
const FILES = [DATA_FILE, CHECKSUM_FILE, "lock.mdb"] as const;

/** The directory of a store's copy. */
export function compactingDirectory(store: string): string {
  return `${store}.compacting`;
}

/** Removes the rest of a copy after a crash. */
export function removeLeftovers(store: string): void {
  const copy = compactingDirectory(store);
  const checksums = join(copy, CHECKSUM_FILE);
  if (existsSync(checksums) && !existsSync(join(copy, DATA_FILE)) && existsSync(store)) {
    renameSync(checksums, join(store, CHECKSUM_FILE));
  }
  rmSync(copy, { recursive: true, force: true });
}

/** Replaces a store's files by those of its complete copy. `placed` is called once that cannot be undone. */
export function placeCopy(store: string, placed: () => void = () => {}): void {
  for (const file of FILES) {
    failpoint("xDefragBetweenRenames", () => file !== DATA_FILE);
    renameSync(join(compactingDirectory(store), file), join(store, file));
    placed();
  }
  syncPath(store);
  removeLeftovers(store);
}

export class StoreCopy {
  readonly environment: LmdbEnvironment;
  readonly #source: LmdbEnvironment;
  readonly #store: string;
  readonly #spareBytes: number;
  /** Tables before this one are copied, and this one's rows up to `#last`. */
  #table = 0;
  #last: Uint8Array | undefined;
  #committedBytes = 0;
  #largestCommitBytes = 0;
  #isPlaced = false;

  /** Throws if the copy cannot start. `spareBytes` stay free on the disk. */
  constructor(source: LmdbEnvironment, store: string, spareBytes: number) {
    this.#source = source;
    this.#store = store;
    this.#spareBytes = spareBytes;
    removeLeftovers(store);
    const { sizeInUseBytes } = source.hold();
    source.refresh();
    this.#checkSpace(leastCopyBytes(sizeInUseBytes, source.dataCount.bytes));
    this.environment = new LmdbEnvironment(compactingDirectory(store));
  }

  get isComplete(): boolean {
    return this.#table === TABLES.length;
  }

  /** Whether the store's name already leads to the copy. */
  get isPlaced(): boolean {
    return this.#isPlaced;
  }

  /** Copies the next rows, durably. */
  step(): void {
    const wanted = Math.max(STEP_BYTES, 2 * this.#committedBytes);
    this.#largestCommitBytes = Math.max(this.#largestCommitBytes, this.#committedBytes);
    this.#committedBytes = 0;
    const log = new OperationLog();
    this.#source.refresh();
    while (!this.isComplete && log.bytes < wanted) this.#gather(log, wanted);
    // A view left open would keep the store from reusing its free pages.
    this.#source.refresh();
    this.#checkSpace(log.bytes);
    this.environment.append(log.chunks());
  }

  /** Repeats a commit of the store, durably, for the rows that are already copied. */
  follow(rows: readonly Uint8Array[]): void {
    for (const chunk of rows) this.#committedBytes += chunk.byteLength;
    this.environment.write(rows, this.#isCopied);
  }

  /** Repeats a transaction on the store's index in the copy. */
  followIndex(operations: SortedOperations, from: number, to: number): void {
    for (let at = from; at < to; at++) this.#committedBytes += operations.bytesAt(at);
    this.environment.writeIndex(operations, from, to, this.#isCopied);
  }

  /** Puts the completed copy in the place of the store. */
  place(): void {
    invariant(this.isComplete, "a copy takes the store's place when it is complete");
    const { keeper } = this.environment;
    keeper.saveIn(compactingDirectory(this.#store)).rewrite();
    failpoint("defragBeforeRename");
    placeCopy(this.#store, () => {
      this.#isPlaced = true;
    });
    keeper.saveIn(this.#store);
  }

  /** Stops and removes the copy. */
  async discard(): Promise<void> {
    await this.environment.close();
    removeLeftovers(this.#store);
  }

  /** Collects rows of the current table, up to the wanted amount. */
  #gather(log: OperationLog, wanted: number): void {
    const table = this.#table;
    const from =
      this.#last === undefined ? EMPTY_BYTES : Buffer.concat([this.#last, Uint8Array.of(0)]);
    const isEnd = this.#source
      .hold()
      .scan(table, from, undefined, (keys, start, end, values, at, to) => {
        const key = Uint8Array.prototype.slice.call(keys, start, end);
        const operation = log.beginPut(table, key, to - at);
        const valueStart = log.valueStart(operation);
        log.buffer(operation).set(values.subarray(at, to), valueStart);
        log.finishPut(valueStart + to - at);
        this.#last = key;
        return log.bytes < wanted;
      });
    if (!isEnd) return;
    this.#table++;
    this.#last = undefined;
  }

  readonly #isCopied = (
    table: number,
    buffer: Buffer,
    keyStart: number,
    keyEnd: number,
  ): boolean => {
    if (table !== this.#table) return table < this.#table;
    if (this.#last === undefined) return false;
    return buffer.compare(this.#last, 0, this.#last.length, keyStart, keyEnd) <= 0;
  };

  #checkSpace(neededBytes: number): void {
    const free = spaceLeft(this.#store);
    const spareBytes = this.#spareBytes + DEFRAGMENT_SPARE.commits * this.#largestCommitBytes;
    if (free >= neededBytes + spareBytes) return;
    throw new Error(
      `no space left for the copy of ${this.#store}: it needs ${neededBytes} more bytes and ` +
        `${spareBytes} must stay free, but only ${free} are available; free some disk ` +
        "space, as with a lower --max-wals",
    );
  }
}
