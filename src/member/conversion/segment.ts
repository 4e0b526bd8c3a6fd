// SPDX-License-Identifier: Apache-2.0

import { Records, SORTED_RECORDS_MAX } from "./run-records.ts";

/** A segment ends at this number of rows or at its size in bytes, whichever is reached first. */
export const SEGMENT_ROWS_MAX = SORTED_RECORDS_MAX;
/** A row that was superseded before it was written. */
export const NOWHERE = 2 ** 32 - 1;
/** The table of a segment without records. */
export const NO_TABLE = -1;

/** Rows that are sorted together: their records, and for each its position in memory and in the file. */
export class Segment {
  readonly records: Records;
  /** The start of each row in `records`, or `NOWHERE`. */
  readonly places = new Uint32Array(SEGMENT_ROWS_MAX);
  /** The position of each sorted row in the file, in words of four bytes; or `NOWHERE`. */
  readonly words = new Uint32Array(SEGMENT_ROWS_MAX);
  rows = 0;
  /** Size of the records in bytes. */
  bytes = 0;
  /** The table of all records; `NO_TABLE` after the last one. */
  table = NO_TABLE;

  constructor(recordBytes: number) {
    this.records = Records.ofSize(recordBytes);
  }
}
