// SPDX-License-Identifier: Apache-2.0

import { ByteCopier } from "../../base/byte-copier.ts";
import type { DiskFile } from "../../base/contracts/disk.ts";
import { invariant } from "../../base/invariant.ts";
import { partitionPoint } from "../../base/partition-point.ts";
import { BackendError } from "../../core/backend/index.ts";
import { type IsRowOf, RowTable } from "./row-table.ts";
import { DELETED, HEADER_BYTES, Records } from "./run-records.ts";
import { FILE_WORD_BYTES, RunSorter } from "./run-sorter.ts";
import { NO_TABLE, NOWHERE, SEGMENT_ROWS_MAX, Segment } from "./segment.ts";

/** Buffer size for one read; rows are rarely longer. */
const READ_BYTES = 4096;
const ROWS_MAX = 2 ** 32 - 1;
/** The maximum position in the file, since `NOWHERE` has a special meaning. */
const STAGED_BYTES_MAX = NOWHERE * FILE_WORD_BYTES;

/** The position of each row in the file, by its number. */
interface Written {
  readonly firstRow: number;
  readonly words: Uint32Array;
}

/**
 * Rows that are written in any order, read back by key meanwhile, and finally returned in order:
 * sorted runs in a file, plus the rows not written yet. Each row is written once, however many
 * there are; in a sorted table on disk, every batch of random keys would touch nearly all of it.
 *
 * Memory: one segment, 11 to 22 bytes per key for the number of its newest row, four per row.
 */
export class StagedRows {
  readonly #file: DiskFile;
  readonly #sorter: RunSorter;
  /** The number of each key's newest row, counted from 1. */
  readonly #newest: RowTable;
  /**
   * The segment being filled, the number of its first row, its row count, and its size in bytes.
   */
  readonly #segment: Segment;
  #firstRow = 1;
  #rows = 0;
  #used = 0;
  readonly #written: Written[] = [];
  #stagedBytes = 0;
  /** Whether a row is in progress. */
  isOpen = false;
  /** Whether its key was looked up. */
  #isFound = false;
  readonly #copier = new ByteCopier();
  #probe = Records.ofSize(READ_BYTES);
  #read = Records.ofSize(READ_BYTES);
  /** The row in `#read`; 0 for none. */
  #readRow = 0;

  /** `file` is empty, and nothing else uses it. */
  constructor(file: DiskFile, segmentBytes: number) {
    this.#file = file;
    this.#sorter = new RunSorter(file);
    this.#newest = new RowTable(this.#isRowOf);
    this.#segment = new Segment(segmentBytes);
  }

  /** The newest value of a key, valid until the next call; undefined if there is none. */
  get(table: number, key: Uint8Array): Uint8Array | undefined {
    const size = HEADER_BYTES + 1 + key.length;
    if (this.#probe.bytes.length < size) this.#probe = Records.ofSize(2 * size);
    this.#writeKey(this.#probe, 0, table, key, 0, key.length);
    const row = this.#newest.find(this.#probe, 0);
    if (row === 0) return undefined;
    const { records, at } = this.#find(row);
    if (records.isDeleted(at)) return undefined;
    return records.bytes.subarray(records.keyEnd(at), records.valueEnd(at));
  }

  /** The position of a row in memory, after reading it if necessary. */
  #find(row: number): { readonly records: Records; readonly at: number } {
    if (row >= this.#firstRow) {
      const { records, places } = this.#segment;
      return { records, at: places[row - this.#firstRow] as number };
    }
    if (row !== this.#readRow) this.#readFromFile(this.#position(row));
    this.#readRow = row;
    return { records: this.#read, at: 0 };
  }

  readonly #isRowOf: IsRowOf = (row, others, other) => {
    const { records, at } = this.#find(row);
    return records.hasKeyOf(at, others, other);
  };

  /** The position of a row in the file. */
  #position(row: number): number {
    const after = partitionPoint(this.#written, ({ firstRow }) => firstRow <= row);
    const { firstRow, words } = this.#written[after - 1] as Written;
    const word = words[row - firstRow];
    invariant(word !== undefined && word !== NOWHERE, "a key's newest row is in the file");
    return word * FILE_WORD_BYTES;
  }

  #readFromFile(position: number): void {
    this.#file.readInto(this.#read.bytes, position);
    const end = this.#read.end(0);
    if (end <= this.#read.bytes.length) return;
    this.#read = Records.ofSize(2 * end);
    this.#file.readInto(this.#read.bytes, position);
  }

  /** Begins a row whose value the caller writes into `buffer` from the returned position on. */
  begin(table: number, key: Uint8Array, valueBytesMax: number): number {
    return this.#begin(table, key, 0, key.length, valueBytesMax);
  }

  /** Like `begin`, for a key in bytes [start, end) without an earlier row; -1 if it has one. */
  beginFirst(
    table: number,
    bytes: Uint8Array,
    start: number,
    end: number,
    valueBytesMax: number,
  ): number {
    const valueStart = this.#begin(table, bytes, start, end, valueBytesMax);
    this.isOpen = this.#newest.find(this.#segment.records, this.#used) === 0;
    this.#isFound = this.isOpen;
    return this.isOpen ? valueStart : -1;
  }

  #begin(
    table: number,
    bytes: Uint8Array,
    start: number,
    end: number,
    valueBytesMax: number,
  ): number {
    const size = HEADER_BYTES + 1 + end - start + valueBytesMax + FILE_WORD_BYTES;
    const { length } = this.#segment.records.bytes;
    invariant(size <= length, () => `a row of ${size} bytes`);
    if (this.#used + size > length || this.#rows === SEGMENT_ROWS_MAX) this.#writeSegment();
    this.isOpen = true;
    this.#isFound = false;
    return this.#writeKey(this.#segment.records, this.#used, table, bytes, start, end);
  }

  /** Begins a record and returns the start of its value. A staged key begins with its table. */
  #writeKey(
    records: Records,
    at: number,
    table: number,
    key: Uint8Array,
    start: number,
    end: number,
  ): number {
    const keyStart = at + HEADER_BYTES + 1;
    records.setHeader(at, 1 + end - start, 0);
    records.bytes[keyStart - 1] = table;
    this.#copier.copy(records.bytes, keyStart, key, start, end);
    return keyStart + end - start;
  }

  get buffer(): Uint8Array {
    return this.#segment.records.bytes;
  }

  /** Ends the record. */
  end(valueEnd: number): void {
    const keyEnd = this.#segment.records.keyEnd(this.#used);
    this.#close(keyEnd, valueEnd - keyEnd, valueEnd);
  }

  delete(table: number, key: Uint8Array): void {
    const keyEnd = this.begin(table, key, 0);
    this.#close(keyEnd, DELETED, keyEnd);
  }

  #close(keyEnd: number, valueBytes: number, end: number): void {
    const at = this.#used;
    const keyStart = at + HEADER_BYTES;
    this.isOpen = false;
    this.#segment.records.setHeader(at, keyEnd - keyStart, valueBytes);
    const row = this.#firstRow + this.#rows;
    if (row > ROWS_MAX) throw new BackendError("an index of 2^32 changes is not built");
    const before = this.#isFound ? 0 : this.#newest.find(this.#segment.records, at);
    this.#newest.set(row);
    const { places } = this.#segment;
    if (before >= this.#firstRow) places[before - this.#firstRow] = NOWHERE;
    places[this.#rows++] = at;
    this.#used = (end + FILE_WORD_BYTES - 1) & ~(FILE_WORD_BYTES - 1);
  }

  /** Writes the rows of the segment in order, and empties it. */
  #writeSegment(): void {
    this.#stagedBytes += this.#used;
    if (this.#stagedBytes > STAGED_BYTES_MAX) {
      throw new BackendError("an index of 16 GiB is not built");
    }
    this.#segment.rows = this.#rows;
    this.#sorter.sort(this.#segment);
    const words = this.#segment.words.slice(0, this.#rows);
    this.#written.push({ firstRow: this.#firstRow, words });
    this.#firstRow += this.#rows;
    this.#rows = 0;
    this.#used = 0;
  }

  /**
   * Returns the newest rows of all keys that were not deleted, by table and in key order, segment
   * by segment; each is valid until the next.
   */
  *drain(): Generator<Segment> {
    this.#writeSegment();
    this.#newest.free();
    this.#written.length = 0;
    for (;;) {
      this.#sorter.fill(this.#segment);
      if (this.#segment.table === NO_TABLE) return;
      yield this.#segment;
    }
  }
}
