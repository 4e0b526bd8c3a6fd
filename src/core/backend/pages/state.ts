// SPDX-License-Identifier: Apache-2.0

import { invariant } from "../../../base/invariant.ts";
import type { CountedPiece, RowVisitor } from "../backend.ts";
import { CorruptionError, TABLE_LIST, unlessUnreadable } from "../corruption.ts";
import type { SliceTimer } from "../slice-timer.ts";
import { TABLES } from "../tables.ts";
import { PAGE_BYTES } from "./format.ts";
import type { KeyRange, LeafReader } from "./leaves.ts";
import { type Meta, type Tree, treeOf } from "./meta.ts";
import { RowCounts } from "./row-counts.ts";
import type { TreePage } from "./tree-page.ts";

/** The pages that every store has: two metas and the list of tables. */
const OWN_PAGES = 3;
/** More than the trailer of a row of `key`, and less than any value on overflow pages. */
const TAIL_BYTES = 64;
const NO_ROWS: Tree = { root: undefined, depth: 0, rows: 0, hasOverflows: false, pages: 0 };
export const ALL_KEYS: KeyRange = { from: undefined, to: undefined };

const decoder = new TextDecoder();

/** One committed state of the store, with its tables by number. Its pages must not be reused meanwhile. */
export class LmdbState {
  readonly meta: Meta;
  /** All tables by name, also those that are not in `TABLES`. */
  readonly trees = new Map<string, Tree>();
  readonly #tables: readonly Tree[];
  readonly #pages: LeafReader;
  readonly #counts: RowCounts;
  readonly #onCorruption: (corruption: CorruptionError) => void;

  /** `onCorruption` is called before a read throws. */
  constructor(
    pages: LeafReader,
    meta: Meta,
    onCorruption: (corruption: CorruptionError) => void = () => {},
    counts = new RowCounts(pages),
  ) {
    this.meta = meta;
    this.#pages = pages;
    this.#counts = counts;
    this.#onCorruption = onCorruption;
    try {
      pages.walk(meta.main, ALL_KEYS, (leaf) => {
        for (let at = 0; at < leaf.count; at++) {
          // The package terminates names with a zero byte.
          const name = decoder.decode(leaf.key(at).subarray(0, -1));
          this.trees.set(name, treeOf(leaf.borrowValue(at), 0, meta.isLittle));
        }
        return true;
      });
    } catch (error) {
      throw this.#failure(error, TABLE_LIST);
    }
    this.#tables = TABLES.map((name) => this.trees.get(name) ?? NO_ROWS);
  }

  /** The value is valid until the next `get`. */
  get(table: number, key: Uint8Array): Uint8Array | undefined {
    try {
      return this.#pages.get(this.tree(table), key);
    } catch (error) {
      throw this.#failure(error, TABLES[table]);
    }
  }

  /** The visitor may read. */
  scan(table: number, from: Uint8Array, to: Uint8Array | undefined, visit: RowVisitor): boolean {
    try {
      return this.#pages.walk(this.tree(table), { from, to }, (leaf, first, end) => {
        const { bytes } = leaf;
        for (let at = first; at < end; at++) {
          leaf.select(at);
          const { keyStart, keyEnd } = leaf;
          if (leaf.isOverflowValue) {
            const value = largeValue(leaf, at);
            if (!visit(bytes, keyStart, keyEnd, value, 0, value.length)) return false;
          } else if (!visit(bytes, keyStart, keyEnd, bytes, keyEnd, leaf.valueEnd)) return false;
        }
        return true;
      });
    } catch (error) {
      throw this.#failure(error, TABLES[table]);
    }
  }

  /** Counts the keys of a range, in its direction, and stops after `keysMax` or by the timer. */
  count(table: number, range: KeyRange, keysMax: number, timer?: SliceTimer): CountedPiece {
    try {
      return this.#counts.count(this.tree(table), range, keysMax, timer);
    } catch (error) {
      throw this.#failure(error, TABLES[table]);
    }
  }

  tree(table: number): Tree {
    return this.#tables[table] as Tree;
  }

  get sizeBytes(): number {
    return this.meta.pages * PAGE_BYTES;
  }

  get sizeInUseBytes(): number {
    return this.#tables.reduce((sum, { pages }) => sum + pages, OWN_PAGES) * PAGE_BYTES;
  }

  #failure(error: unknown, table: string | undefined): unknown {
    invariant(table !== undefined, "a table's number is valid");
    if (error instanceof CorruptionError) this.#onCorruption(error.inTable(table));
    return error;
  }
}

/** The error names the row, so that a scan can continue after it. */
function largeValue(leaf: TreePage, at: number): Uint8Array {
  try {
    return leaf.borrowValue(at);
  } catch (error) {
    if (!(error instanceof CorruptionError && error.isInValue)) throw error;
    const tail = unlessUnreadable(() => leaf.valueTail(at, TAIL_BYTES));
    error.row = { key: leaf.key(at).slice(), tail };
    throw error;
  }
}
