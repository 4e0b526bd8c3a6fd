// SPDX-License-Identifier: Apache-2.0

import { invariant } from "../base/invariant.ts";
import { waitWhile } from "../base/wait-while.ts";
import { Records, SORTED_RECORDS_MAX } from "./run-records.ts";

/** A segment ends at this number of rows or at its size in bytes, whichever is reached first. */
export const SEGMENT_ROWS_MAX = SORTED_RECORDS_MAX;
/** A row that was superseded before it was written. */
export const NOWHERE = 2 ** 32 - 1;
/** The table of a segment without records. */
export const NO_TABLE = -1;

const CONTROL = { owner: 0, task: 1, rows: 2, bytes: 3, table: 4 } as const;
const CONTROL_WORDS = 8;
const WORD_BYTES = 4;
const HEAD_BYTES = WORD_BYTES * (CONTROL_WORDS + 2 * SEGMENT_ROWS_MAX);

/**
 * The owner of a segment: the stager that fills it with rows, or the sorter; none after a failure.
 */
const OWNERS = { stager: 0, sorter: 1, nobody: 2 } as const;
/** The sorter's task: write the rows in order, or fill the segment with the next ones. */
export const TASKS = { sort: 0, fill: 1 } as const;

/** Longer than any disk takes to sort a segment. */
const ANSWER_TIMEOUT_MS = 120_000;

/**
 * Memory that two threads pass to each other: records, and for each its position in memory and in
 * the file. Only the owner accesses it, except for records that do not change meanwhile.
 */
export class Segment {
  readonly memory: SharedArrayBuffer;
  readonly records: Records;
  /** The start of each row in `records`, or `NOWHERE`. */
  readonly places: Uint32Array;
  /** The position of each sorted row in the file, in words of four bytes; or `NOWHERE`. */
  readonly words: Uint32Array;
  readonly #control: Int32Array;

  constructor(memory: SharedArrayBuffer) {
    this.memory = memory;
    this.#control = new Int32Array(memory, 0, CONTROL_WORDS);
    const places = WORD_BYTES * CONTROL_WORDS;
    this.places = new Uint32Array(memory, places, SEGMENT_ROWS_MAX);
    this.words = new Uint32Array(memory, places + this.places.byteLength, SEGMENT_ROWS_MAX);
    this.records = new Records(memory, HEAD_BYTES);
  }

  static create(recordBytes: number): Segment {
    return new Segment(new SharedArrayBuffer(HEAD_BYTES + (recordBytes & ~(WORD_BYTES - 1))));
  }

  /** Number of rows. */
  get rows(): number {
    return this.#control[CONTROL.rows] as number;
  }
  set rows(rows: number) {
    this.#control[CONTROL.rows] = rows;
  }

  /** Size of the records in bytes. */
  get bytes(): number {
    return this.#control[CONTROL.bytes] as number;
  }
  set bytes(bytes: number) {
    this.#control[CONTROL.bytes] = bytes;
  }

  /** The table of all records; `NO_TABLE` after the last one. */
  get table(): number {
    return this.#control[CONTROL.table] as number;
  }
  set table(table: number) {
    this.#control[CONTROL.table] = table;
  }

  get task(): number {
    return this.#control[CONTROL.task] as number;
  }

  /** Used by the stager to pass on a segment; after a failure it has no owner. */
  giveToSorter(task: number): void {
    this.#control[CONTROL.task] = task;
    Atomics.compareExchange(this.#control, CONTROL.owner, OWNERS.stager, OWNERS.sorter);
    Atomics.notify(this.#control, CONTROL.owner);
  }

  /** Used by the sorter. */
  giveBack(): void {
    this.#giveTo(OWNERS.stager);
  }
  abandon(): void {
    this.#giveTo(OWNERS.nobody);
  }

  #giveTo(owner: number): void {
    Atomics.store(this.#control, CONTROL.owner, owner);
    Atomics.notify(this.#control, CONTROL.owner);
  }

  /** Blocks until the sorter has returned the segment; false if it has failed. */
  awaitSorter(): boolean {
    return this.#ownerAfter(OWNERS.sorter, ANSWER_TIMEOUT_MS) === OWNERS.stager;
  }

  /** Blocks until the stager passes on the segment, without a time limit. */
  awaitStager(): void {
    this.#ownerAfter(OWNERS.stager, Number.POSITIVE_INFINITY);
  }

  #ownerAfter(other: number, timeoutMs: number): number {
    const hasChanged = waitWhile(this.#control, CONTROL.owner, other, timeoutMs);
    invariant(hasChanged, "the thread that sorts rows responds");
    return Atomics.load(this.#control, CONTROL.owner);
  }
}
