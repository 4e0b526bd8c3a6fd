// SPDX-License-Identifier: Apache-2.0

import { META_KEYS } from "../../api/storage-schema.ts";
import { copyBytes } from "../../base/bytes.ts";
import {
  type CommittedView,
  indexRevisionOf,
  type RowStore,
  type Table,
} from "../backend/index.ts";
import { Arena } from "./arena.ts";
import { KeyIndex, type PairSink } from "./key-index.ts";
import type { UnreadRange } from "./range-reader.ts";
import { encodeRevision, mainOf } from "./revision.ts";
import { Rows } from "./rows.ts";

const FIRST = Uint8Array.of(0);
const SLICE = { rows: 10_000, pairs: 10_000, bytes: 8 * 1024 * 1024 };

/**
 * Passes the pairs of a range to a sink, from the store on disk: for threads that do not own the
 * store. Returns their number; undefined, with nothing passed, if the revision cannot be read there.
 * Stops early once `wantsMore` returns false.
 */
export function readCommittedPairs(
  view: CommittedView,
  { from, to, revision }: UnreadRange,
  sink: PairSink,
  wantsMore: () => boolean = () => true,
): number | undefined {
  const indexed = indexRevisionOf(view);
  if (indexed < revision || hasRowsAfter(view, indexed) || isCompacted(view, revision)) {
    return undefined;
  }
  const store = new CommittedRows(view);
  const index = new KeyIndex(store, new Rows(store, new Arena()), new Arena());
  const state = { revision, isCurrent: revision === indexed };
  let count = 0;
  for (let next: Uint8Array | undefined = from; next !== undefined && wantsMore(); ) {
    const slice = index.sink({ from: next, to }, state, SLICE, sink);
    count += slice.pairs;
    next = slice.next;
  }
  return count;
}

/** If so, the index may hold a part of their changes. */
function hasRowsAfter(view: CommittedView, revision: number): boolean {
  let hasRows = false;
  view.scan("key", encodeRevision(revision + 1, 0, false), undefined, () => {
    hasRows = true;
    return false;
  });
  return hasRows;
}

/** A reader's hold does not cover a store that a Raft snapshot has put in place of its own. */
function isCompacted(view: CommittedView, revision: number): boolean {
  return [META_KEYS.scheduledCompactRevision, META_KEYS.finishedCompactRevision].some((key) => {
    const row = view.get("meta", key);
    return row !== undefined && mainOf(row, 0) > revision;
  });
}

/** A view as rows that are only read. */
class CommittedRows implements RowStore {
  readonly putBuffer = new Uint8Array(0);
  readonly #view: CommittedView;

  constructor(view: CommittedView) {
    this.#view = view;
  }

  get(table: Table, key: Uint8Array): Uint8Array | undefined {
    return this.#view.get(table, key);
  }

  getCopy(table: Table, key: Uint8Array): Uint8Array | undefined {
    const lent = this.get(table, key);
    return lent && copyBytes(lent);
  }

  scan(...range: Parameters<CommittedView["scan"]>): void {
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
