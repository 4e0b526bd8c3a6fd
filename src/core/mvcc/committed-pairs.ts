// SPDX-License-Identifier: Apache-2.0

import { compareBytes } from "../../base/bytes.ts";
import { indexRevisionOf, type PinnedView, type RowStore, type Table } from "../backend/index.ts";
import { Arena } from "./arena.ts";
import { KeyIndex, type PairSink } from "./key-index.ts";
import { openEnd } from "./range-store.ts";
import { encodeRevision } from "./revision.ts";
import { Rows } from "./rows.ts";

const FIRST = Uint8Array.of(0);
const SLICE = { rows: 10_000, pairs: 10_000, bytes: 8 * 1024 * 1024 };

/** The state whose pairs were read. */
export interface CommittedPairs {
  readonly revision: number;
  readonly count: number;
}

/**
 * Passes all current pairs of a range to a sink, as the store on disk has them: for threads that do
 * not own the store. Undefined, with nothing passed, if the index there is older than the rows.
 * Stops early once `wantsMore` returns false.
 */
export function readCommittedPairs(
  view: PinnedView,
  from: Uint8Array,
  end: Uint8Array,
  sink: PairSink,
  wantsMore: () => boolean = () => true,
): CommittedPairs | undefined {
  const store = new CommittedRows(view);
  const revision = indexRevisionOf(store);
  let isOlder = false;
  view.scan("key", encodeRevision(revision + 1, 0, false), undefined, () => {
    isOlder = true;
    return false;
  });
  if (isOlder) return undefined;
  const index = new KeyIndex(store, new Rows(store, new Arena()), new Arena());
  const to = openEnd(end);
  const state = { revision, isCurrent: true };
  let count = 0;
  for (let next: Uint8Array | undefined = from; next !== undefined && wantsMore(); ) {
    const slice = index.sink({ from: next, to }, state, SLICE, sink);
    count += slice.pairs;
    next = slice.next;
  }
  return { revision, count };
}

/** A view as rows that are only read. */
class CommittedRows implements RowStore {
  readonly putBuffer = new Uint8Array(0);
  readonly #view: PinnedView;

  constructor(view: PinnedView) {
    this.#view = view;
  }

  get(table: Table, key: Uint8Array): Uint8Array | undefined {
    let found: Uint8Array | undefined;
    this.#view.scan(table, key, undefined, (keys, keyStart, keyEnd, values, start, end) => {
      if (compareBytes(keys.subarray(keyStart, keyEnd), key) === 0) {
        found = Uint8Array.prototype.slice.call(values, start, end);
      }
      return false;
    });
    return found;
  }

  getCopy(table: Table, key: Uint8Array): Uint8Array | undefined {
    return this.get(table, key);
  }

  scan(...range: Parameters<PinnedView["scan"]>): void {
    this.#view.scan(...range);
  }

  prepareScan(): boolean {
    return true;
  }

  /** Any key will do: the index only asks whether there is one. */
  lastKey(table: Table): Uint8Array | undefined {
    let key: Uint8Array | undefined;
    this.#view.scan(table, FIRST, undefined, (keys, start, end) => {
      key = Uint8Array.prototype.slice.call(keys, start, end);
      return false;
    });
    return key;
  }

  count(): number {
    return 0;
  }

  committedRows(): number {
    return 0;
  }

  put(): void {
    this.beginPut();
  }

  beginPut(): number {
    throw new Error("this view of the store is only read");
  }

  endPut(): void {
    this.beginPut();
  }

  delete(): void {
    this.beginPut();
  }
}
