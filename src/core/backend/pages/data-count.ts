// SPDX-License-Identifier: Apache-2.0
//
// The data bytes of a store: the stored sum, and how they are counted without it (ADR 66).

import { BackendError } from "../backend.ts";
import { CorruptionError } from "../corruption.ts";
import { rowDataBytes } from "../data-bytes.ts";
import { ETCD_TABLES } from "../tables.ts";
import { PAGE_BYTES } from "./format.ts";
import type { LeafReader } from "./leaves.ts";
import { ALL_KEYS, type LmdbState } from "./state.ts";
import { WRITER_TABLE } from "./stored-state.ts";
import type { TreePage } from "./tree-page.ts";

/** In `WRITER_TABLE`. Earlier releases do not update the row, so it names its transaction. */
export const DATA_COUNT_KEY = Uint8Array.of(1);

export interface DataCount {
  readonly bytes: number;
  /** An estimate is never stored. */
  readonly isExact: boolean;
}

export function dataCountRow(transaction: number, bytes: number): Uint8Array {
  return new Uint8Array(Float64Array.of(transaction, bytes).buffer);
}

/** Without a stored sum, this reads every leaf of etcd's tables. */
export function dataCountOf(pages: LeafReader, state: LmdbState): DataCount {
  try {
    return { bytes: storedBytes(pages, state) ?? countedBytes(pages, state), isExact: true };
  } catch (error) {
    if (!(error instanceof CorruptionError || error instanceof BackendError)) throw error;
    // The store must still open. The scrubber, or a request that needs the page, reports it.
    const used = ETCD_TABLES.reduce((sum, _, table) => sum + state.tree(table).pages, 0);
    return { bytes: used * PAGE_BYTES, isExact: false };
  }
}

/** What a row of a leaf counts. */
export function nodeDataBytes(table: number, leaf: TreePage, at: number): number {
  const valueBytes = leaf.valueBytes(at);
  const { bytes, keyStart, keyEnd } = leaf;
  return rowDataBytes(table, keyEnd - keyStart, bytes, keyEnd, keyEnd + valueBytes);
}

function storedBytes(pages: LeafReader, { trees, meta }: LmdbState): number | undefined {
  const tree = trees.get(WRITER_TABLE);
  const row = tree && pages.get(tree, DATA_COUNT_KEY);
  if (row?.length !== 2 * Float64Array.BYTES_PER_ELEMENT) return undefined;
  const [transaction, bytes] = new Float64Array(Uint8Array.from(row).buffer);
  return transaction === meta.transaction ? bytes : undefined;
}

function countedBytes(pages: LeafReader, state: LmdbState): number {
  let bytes = 0;
  for (const table of ETCD_TABLES.keys()) {
    pages.walk(state.tree(table), ALL_KEYS, (leaf) => {
      for (let at = 0; at < leaf.count; at++) bytes += nodeDataBytes(table, leaf, at);
      return true;
    });
  }
  return bytes;
}
