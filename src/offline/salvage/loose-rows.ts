// SPDX-License-Identifier: Apache-2.0
//
// Rows on leaves that no table leads to, recognized by their contents. A revision's row never changes,
// and is the same on all members, so any verified copy of it is right. A copy does not say whether a
// compaction has removed the row since: `MissingRows` decides that.
//
// A leaf from after the salvaged state may have rows that the WAL is about to write again. So it counts
// only in a gap that has an end.

import { compareBytes, equalBytes } from "../../base/bytes.ts";
import { isRevisionKey, mainOf, TOMBSTONE_BYTES } from "../../base/revision-key.ts";
import { WireError } from "../../base/wire-reader.ts";
import { etcdValue, type LooseLeaves, looseValue } from "../../core/backend/index.ts";
import { FLAG_FIRST_GENERATION, Head, KvView } from "../../core/mvcc/index.ts";
import type { KeySpan } from "./losses.ts";

interface Copy {
  readonly revision: Uint8Array;
  readonly isLater: boolean;
  readonly read: () => Uint8Array | undefined;
}

/** The loose rows of the table `key`, of several stores. Only overlapping leaves are in memory together. */
export class LooseRows {
  /** Those that are not loaded yet, in descending order. */
  readonly #leaves;
  /** The rows of the loaded ones that are not passed yet, in descending order. */
  #copies: Copy[] = [];

  constructor(stores: readonly LooseLeaves[]) {
    this.#leaves = stores
      .flatMap((store) =>
        store.all
          .filter(({ firstKey }) => isRevisionKey(firstKey))
          .map((leaf) => ({ store, leaf })),
      )
      .sort((a, b) => compareBytes(b.leaf.firstKey, a.leaf.firstKey));
  }

  /** Visits each revision of the span once, in order. The spans of successive calls ascend. */
  each({ from, to }: KeySpan, visit: (revision: Uint8Array, pair: KvView) => void): void {
    let last: Uint8Array | undefined;
    for (let copy = this.#next(); copy !== undefined; copy = this.#next()) {
      const { revision } = copy;
      if (to && compareBytes(revision, to) >= 0) return;
      this.#copies.pop();
      if ((from && compareBytes(revision, from) < 0) || (last && equalBytes(revision, last)))
        continue;
      const pair = copy.isLater && !to ? undefined : pairOf(copy);
      if (pair === undefined) continue;
      last = revision;
      visit(revision, pair);
    }
  }

  #next(): Copy | undefined {
    for (;;) {
      const [copy, next] = [this.#copies.at(-1), this.#leaves.at(-1)];
      if (!next || (copy && compareBytes(copy.revision, next.leaf.firstKey) < 0)) return copy;
      this.#leaves.pop();
      const [page, { isLater }] = [next.store.load(next.leaf), next.leaf];
      for (let at = page.count - 1; at >= 0; at--)
        this.#copies.push({ revision: page.key(at), isLater, read: () => looseValue(page, at) });
      this.#copies.sort((a, b) => compareBytes(b.revision, a.revision));
    }
  }
}

/** Undefined for a row of another table, whose key only looks like a revision. */
function pairOf({ revision, read }: Copy): KvView | undefined {
  const row = isRevisionKey(revision) ? read() : undefined;
  const pair = row && parsed(etcdValue("key", row));
  const expected = revision.length === TOMBSTONE_BYTES ? 0 : mainOf(revision, 0);
  return pair?.modRevision === expected ? pair : undefined;
}

/** A loose row of the index that has a value, or is a tombstone's. */
export interface LooseEntry {
  readonly pair: KvView;
  readonly sub: number;
  readonly isLater: boolean;
  /** Reads the pair's bytes again, so that the caller need not keep them. */
  readonly read: () => Uint8Array;
}

export function eachLooseEntry(store: LooseLeaves, visit: (entry: LooseEntry) => void): void {
  const head = new Head();
  for (const leaf of store.all.filter(({ firstKey }) => !isRevisionKey(firstKey))) {
    const page = store.load(leaf);
    for (let at = 0; at < page.count; at++) {
      const row = looseValue(page, at);
      if (row === undefined || (row[0] !== 0 && row[0] !== FLAG_FIRST_GENERATION)) continue;
      head.read(row, 0);
      const { keyValueStart: start, sub } = head;
      const pair = parsed(row.subarray(start));
      if (pair === undefined || !equalBytes(pair.key, page.key(at))) continue;
      const read = (): Uint8Array => store.load(leaf).value(at).subarray(start);
      visit({ pair, sub, isLater: leaf.isLater, read });
    }
  }
}

/** Whether a loose leaf has this row. */
export function hasLooseRow(store: LooseLeaves, key: Uint8Array, value: Uint8Array): boolean {
  return store.all.some((leaf) => {
    const found = equalBytes(leaf.firstKey, key) && looseValue(store.load(leaf), 0);
    return found && equalBytes(found, value);
  });
}

function parsed(bytes: Uint8Array): KvView | undefined {
  try {
    const pair = new KvView(bytes, 0, bytes.length);
    return pair.hasKey ? pair : undefined;
  } catch (error) {
    if (error instanceof WireError) return undefined;
    throw error;
  }
}
