// SPDX-License-Identifier: Apache-2.0
//
// The unit of all quotas: the least space that etcd's database needs for the same rows (ADR 66).

import { ROW_HEADER_BYTES } from "../../base/space.ts";
import { ETCD_TABLES, etcdValueEnd, TABLE_NUMBERS } from "./tables.ts";

/** The two meta pages and the root page, which every database of etcd has. */
export const EMPTY_DATA_BYTES = 3 * 4096;
/** A longer row may be on pages of its own, which a delete does not read. So its trailer counts. */
const SHORT_ROW_BYTES_MAX = 1024;

/** Whether the rows of a table, by number, count. */
export function isDataTable(table: number): boolean {
  return table < ETCD_TABLES.length;
}

/** What a row counts whose stored value is at [start, end). The bytes of a long value are not read. */
export function rowDataBytes(
  table: number,
  keyBytes: number,
  values: Uint8Array,
  start: number,
  end: number,
): number {
  if (!isDataTable(table)) return 0;
  const cutsTrailer = table === TABLE_NUMBERS.key && end - start <= SHORT_ROW_BYTES_MAX;
  return (
    ROW_HEADER_BYTES + keyBytes + (cutsTrailer ? etcdValueEnd(values, start, end) : end) - start
  );
}
