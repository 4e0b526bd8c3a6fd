// SPDX-License-Identifier: Apache-2.0

import type { DiskFile } from "../../base/contracts/disk.ts";
import { HEADER_BYTES, Records } from "./run-records.ts";

/** Total buffer size for reading all runs, and the minimum and maximum per run. */
const BUFFERS_BYTES = 4 << 20;
const BUFFER_BYTES_MIN = 4096;
const BUFFER_BYTES_MAX = 128 << 10;
/** Initial room for a key; it grows to the longest. */
const KEY_BUFFER_BYTES = 1024;
/** The rank of a reader at its end. */
const LAST = Number.POSITIVE_INFINITY;
const NOBODY = -1;

/** A run's position in its file: records in key order, each key once. */
export interface Run {
  readonly start: number;
  readonly end: number;
  /** The lowest key, and the length of its common prefix with all others. */
  readonly firstKey: Uint8Array;
  readonly shared: number;
}

/** Reads a run from its first record to its last. */
class RunReader {
  readonly #file: DiskFile;
  readonly #skipped: number;
  readonly #end: number;
  #position: number;
  #filled = 0;
  records: Records;
  /**
   * The position of the next record in `records`, and its key's beginning as a number, or `LAST`.
   */
  at = 0;
  rank = 0;

  /** `skipped`: length of the common prefix of all keys in all runs. */
  constructor(
    file: DiskFile,
    run: Run,
    options: { readonly skipped: number; readonly bufferBytes: number },
  ) {
    const { skipped, bufferBytes } = options;
    this.records = Records.ofSize(bufferBytes);
    this.#file = file;
    this.#skipped = skipped;
    this.#position = run.start;
    this.#end = run.end;
    this.#load();
  }

  get #isOver(): boolean {
    return this.at >= this.#filled;
  }

  next(): void {
    this.at = this.records.end(this.at);
    this.#load();
  }

  /** Loads the complete record at `at` into memory. */
  #load(): void {
    if (!this.#holds(this.at)) this.#refill();
    this.rank = this.#isOver ? LAST : this.records.rank(this.at, this.#skipped);
  }

  #holds(at: number): boolean {
    return this.#filled - at >= HEADER_BYTES && this.records.end(at) <= this.#filled;
  }

  #refill(): void {
    const left = this.#filled - this.at;
    this.records.bytes.copyWithin(0, this.at, this.#filled);
    this.at = 0;
    this.#filled = left;
    this.#fill();
    if (this.#filled < HEADER_BYTES || this.#holds(0)) return;
    const larger = Records.ofSize(2 * this.records.end(0));
    larger.bytes.set(this.records.bytes.subarray(0, this.#filled));
    this.records = larger;
    this.#fill();
  }

  #fill(): void {
    const { bytes } = this.records;
    const count = Math.min(bytes.length - this.#filled, this.#end - this.#position);
    this.#file.readInto(bytes.subarray(this.#filled, this.#filled + count), this.#position);
    this.#filled += count;
    this.#position += count;
  }
}

/**
 * Merges all runs: the newest record of each key, in key order, without deleted keys. `next` moves
 * to a record; the fields have its position until the next call.
 *
 * A loser tree: each inner node stores the loser of its comparison, so that a record costs one
 * comparison per level.
 */
export class RunMerge {
  readonly #readers: readonly RunReader[];
  /** The beginning of each reader's current key as a number; `LAST` at its end. */
  readonly #ranks: Float64Array;
  /** By node, from 1; the leaves below are the readers. */
  readonly #losers: Int32Array;
  #winner = NOBODY;
  /** The last key found, which earlier runs may have too. */
  #key = Records.ofSize(KEY_BUFFER_BYTES);
  #keyRank = LAST;
  /** Whether the winner's record was processed, so that its reader can advance. */
  #isPast = false;

  constructor(file: DiskFile, runs: readonly Run[]) {
    const share = Math.floor(BUFFERS_BYTES / runs.length);
    const bufferBytes = Math.max(BUFFER_BYTES_MIN, Math.min(share, BUFFER_BYTES_MAX));
    const options = { skipped: sharedByAll(runs), bufferBytes };
    this.#readers = runs.map((run) => new RunReader(file, run, options));
    this.#ranks = Float64Array.from(this.#readers, ({ rank }) => rank);
    this.#losers = new Int32Array(runs.length).fill(NOBODY);
    for (let reader = 0; reader < runs.length; reader++) this.#play(reader);
  }

  /** The position of the record. */
  records: Records = Records.ofSize(0);
  start = 0;
  end = 0;

  next(): boolean {
    for (;;) {
      if (this.#isPast) this.#moveOn();
      const rank = this.#ranks[this.#winner] ?? LAST;
      this.#isPast = rank !== LAST;
      if (rank === LAST) return false;
      const { records, at } = this.#readers[this.#winner] as RunReader;
      const isOlder = rank === this.#keyRank && records.hasKeyOf(at, this.#key, 0);
      if (isOlder) continue;
      this.#keyRank = rank;
      this.#keepKey(records, at);
      if (records.isDeleted(at)) continue;
      this.records = records;
      this.start = at;
      this.end = records.end(at);
      return true;
    }
  }

  #keepKey(records: Records, at: number): void {
    const size = records.keyEnd(at) - at;
    if (size > this.#key.bytes.length) this.#key = Records.ofSize(2 * size);
    this.#key.copyFrom(records, at, at + size, 0);
  }

  #moveOn(): void {
    const reader = this.#readers[this.#winner] as RunReader;
    reader.next();
    this.#ranks[this.#winner] = reader.rank;
    this.#play(this.#winner);
  }

  /** Inserts a reader's record, from its leaf upwards. */
  #play(reader: number): void {
    const losers = this.#losers;
    let winner = reader;
    for (let node = (reader + losers.length) >> 1; node > 0; node >>= 1) {
      const other = losers[node] as number;
      if (other === NOBODY) {
        losers[node] = winner;
        return;
      }
      if (!this.#isBefore(other, winner)) continue;
      losers[node] = winner;
      winner = other;
    }
    this.#winner = winner;
  }

  /** For equal keys, the later run comes first, since it is newer. */
  #isBefore(one: number, other: number): boolean {
    const rank = this.#ranks[one] as number;
    const otherRank = this.#ranks[other] as number;
    if (rank !== otherRank) return rank < otherRank;
    if (rank === LAST) return false;
    const a = this.#readers[one] as RunReader;
    const b = this.#readers[other] as RunReader;
    const order = a.records.compare(a.at, b.records, b.at);
    return order < 0 || (order === 0 && one > other);
  }
}

function sharedByAll(runs: readonly Run[]): number {
  const first = runs[0]?.firstKey ?? new Uint8Array(0);
  return runs.reduce((shared, run) => {
    const limit = Math.min(shared, run.shared);
    let length = 0;
    while (length < limit && first[length] === run.firstKey[length]) length++;
    return length;
  }, first.length);
}
