// SPDX-License-Identifier: Apache-2.0

import { compareSlices } from "../../base/binary-string.ts";
import { partitionPoint } from "../../base/partition-point.ts";
import { Head, RevisionRef, readTrailer } from "./head.ts";
import type { HistoryQuery, HistorySlice, SliceBuilder } from "./history.ts";
import type { KeyIndex } from "./key-index.ts";
import type { KeySpan } from "./key-set.ts";
import { PairFields } from "./kv-view.ts";
import type { Rows } from "./rows.ts";

/** Keys, with and without changes, that one slice visits. */
const KEYS_MAX = 2048;
/** Rows that one slice reads to find the first change of each key. */
const SEEK_ROWS_MAX = 8192;

/**
 * A key's changes that are still to be read, oldest last. Rows link only backward, so the others
 * are found when the one before them has been read.
 */
type Changes = RevisionRef[];

/** Reads the history of few keys through the index: its cost does not depend on other keys. */
export class KeyHistory {
  readonly #index: KeyIndex;
  readonly #rows: Rows;
  readonly #head = new Head();
  readonly #fields = new PairFields();
  #rowsRead = 0;

  constructor(index: KeyIndex, rows: Rows) {
    this.#index = index;
    this.#rows = rows;
  }

  /** Undefined if there are too many keys. `from` has to be above the compact revision. */
  read(
    spans: readonly KeySpan[],
    { from, to }: HistoryQuery,
    slice: SliceBuilder,
  ): HistorySlice | undefined {
    const keys = this.#changedKeys(spans, from);
    if (keys === undefined) return undefined;
    const start = new RevisionRef();
    start.set(from, -1, false);
    this.#rowsRead = 0;
    for (const changes of keys) {
      this.#seek(changes, start);
      if (this.#rowsRead > SEEK_ROWS_MAX) return undefined;
    }
    keys.sort((a, b) => compareRevisions(oldest(b), oldest(a)));
    for (let changes = keys.pop(); changes !== undefined; changes = keys.pop()) {
      const mark = changes.pop() as RevisionRef;
      if (mark.main > to || !slice.goesOn(mark.main, mark.sub)) break;
      const row = this.#rows.lent(mark.main, mark.sub, mark.tombstone);
      if (row !== undefined) slice.add(mark.tombstone, row, 0, row.length);
      if (changes.length === 0) continue;
      this.#seek(changes, mark);
      keys.splice(placeOf(oldest(changes), keys), 0, changes);
    }
    return slice;
  }

  /** The newest change of each key that has one since a revision. */
  #changedKeys(spans: readonly KeySpan[], since: number): Changes[] | undefined {
    const keys: Changes[] = [];
    let left = KEYS_MAX;
    const visit = (buffer: Uint8Array, start: number, end: number): boolean => {
      this.#head.read(buffer, start);
      this.#fields.read(buffer, this.#head.keyValueStart, end);
      const { modRevision, createRevision } = this.#fields;
      if (modRevision >= since) {
        const mark = new RevisionRef();
        mark.set(modRevision, this.#head.sub, createRevision === 0);
        keys.push([mark]);
      }
      return --left >= 0;
    };
    const { heads, tombstones } = this.#index;
    for (const span of spans) {
      if (isOneKey(span)) {
        const row = heads.get(span.from) ?? tombstones.get(span.from);
        if (row !== undefined) visit(row, 0, row.length);
      } else {
        heads.scan(span.from, span.to, visit);
        if (tombstones.mayHoldRows) tombstones.scan(span.from, span.to, visit);
      }
      if (left < 0) return undefined;
    }
    return keys;
  }

  /** Adds earlier changes, until the last one is the first after `passed`. */
  #seek(changes: Changes, passed: RevisionRef): void {
    for (;;) {
      const { main, sub, tombstone } = oldest(changes);
      const row = this.#rows.lent(main, sub, tombstone);
      if (row === undefined) return;
      this.#rowsRead++;
      const [previous, jump] = [new RevisionRef(), new RevisionRef()];
      readTrailer(row, row.length, previous, jump);
      if (!previous.isSet || compareRevisions(previous, passed) <= 0) return;
      changes.push(jump.isSet && compareRevisions(jump, passed) > 0 ? jump : previous);
    }
  }
}

export function isOneKey({ from, to }: KeySpan): boolean {
  if (to?.length !== from.length + 1 || to[from.length] !== 0) return false;
  return compareSlices(from, 0, from.length, to, 0, from.length) === 0;
}

const oldest = (changes: Changes): RevisionRef => changes[changes.length - 1] as RevisionRef;

const compareRevisions = (a: RevisionRef, b: RevisionRef): number =>
  a.main - b.main || a.sub - b.sub;

/** Where a key belongs among keys whose oldest changes descend. */
function placeOf(mark: RevisionRef, keys: readonly Changes[]): number {
  return partitionPoint(keys, (changes) => compareRevisions(oldest(changes), mark) > 0);
}
