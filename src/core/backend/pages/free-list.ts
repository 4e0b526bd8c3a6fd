// SPDX-License-Identifier: Apache-2.0
//
// Checks that each page of the store is either used or free. The `lmdb` package has its own
// allocator, whose records differ from upstream LMDB's: after the number of entries come entries of
// 8 bytes, where 0 is padding, a positive one is a page, and -n is followed by the first of n pages.

import { FIRST_TREE_PAGE } from "./format.ts";
import type { PageRun } from "./tree-page.ts";

const ENTRY_BYTES = 8;
const FREE = 2;

export interface PageAccount {
  /** Pages that a later write would overwrite while they are in use, or give to two rows. */
  readonly errors: string[];
  /** Pages that are neither used nor free. They only take space, until a defragmentation. */
  readonly leakedPages: number;
}

/** Accounts for the pages of a store. `used` has 1 for each page of a tree, and is changed. */
export function accountForPages(
  used: Uint8Array,
  isLittle: boolean,
  eachRecord: (visit: (record: Uint8Array) => void) => void,
): PageAccount {
  const faults = new Map<string, { first: number; count: number }>();
  const note = (problem: string, page: number): void => {
    const fault = faults.get(problem) ?? { first: page, count: 0 };
    fault.count++;
    faults.set(problem, fault);
  };
  let invalidRecords = 0;
  eachRecord((record) => {
    const runs = freeRuns(record, isLittle);
    if (runs === undefined) invalidRecords++;
    for (const { first, count } of runs ?? []) {
      // A page that was freed before it was written may lie beyond the end of the file.
      for (let page = first; page < Math.min(first + count, used.length); page++) {
        if (used[page] === 0) used[page] = FREE;
        else note(used[page] === FREE ? "is listed twice" : "is in use", page);
      }
    }
  });
  const errors = [...faults].map(([problem, { first, count }]) => {
    return `page ${first} ${problem}${count > 1 ? `, like ${count - 1} more` : ""}`;
  });
  if (invalidRecords > 0) errors.push(`invalid records: ${invalidRecords}`);
  let leakedPages = 0;
  for (let page = FIRST_TREE_PAGE; page < used.length; page++) if (used[page] === 0) leakedPages++;
  return { errors, leakedPages };
}

/** Undefined if the package cannot have written the record. */
export function freeRuns(record: Uint8Array, isLittle: boolean): PageRun[] | undefined {
  const view = new DataView(record.buffer, record.byteOffset, record.byteLength);
  const room = Math.floor(record.length / ENTRY_BYTES);
  const entry = (at: number): number =>
    at < room ? Number(view.getBigInt64(at * ENTRY_BYTES, isLittle)) : -1;
  const length = entry(0);
  if (length < 0 || length >= room) return undefined;
  const runs: PageRun[] = [];
  for (let at = 1; at <= length; at++) {
    const value = entry(at);
    if (value === 0) continue;
    const run = value > 0 ? { first: value, count: 1 } : { first: entry(++at), count: -value };
    if (run.first < FIRST_TREE_PAGE) return undefined;
    runs.push(run);
  }
  return runs;
}
