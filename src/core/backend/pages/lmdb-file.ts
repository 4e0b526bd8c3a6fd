// SPDX-License-Identifier: Apache-2.0

import { compareBytes } from "../../../base/bytes.ts";
import {
  CorruptionError,
  type CorruptionPlace,
  corruptPage,
  describeTable,
  FREE_LIST,
  TABLE_LIST,
} from "../corruption.ts";
import { checkBranches } from "./branches.ts";
import { FIRST_TREE_PAGE } from "./format.ts";
import { accountForPages, type PageAccount } from "./free-list.ts";
import { chooseMeta, type Meta, type Tree, treeOf } from "./meta.ts";
import { type PageSource, type StoreBytes, TreePage } from "./tree-page.ts";
import { usedPages } from "./used-pages.ts";

/** Pages cached for lookups: 16 MB. */
const CACHED_PAGES = 4096;

/** The position of a row: node `index` of the page's `count` nodes. */
export interface LeafPosition {
  readonly page: number;
  readonly index: number;
  readonly count: number;
}

/** The bytes are only valid during the call; `false` ends the walk. */
type Visit = (key: Uint8Array, value: Uint8Array) => boolean | undefined;

/**
 * The live store's file, read as bytes, never mapped or changed, in the state that a member would
 * start from. Throws a `CorruptionError` for pages that LMDB cannot have written.
 */
export class LmdbFile {
  readonly #source: PageSource;
  readonly #meta: Meta;
  readonly #tables = new Map<string, Tree>();
  readonly #cache = new Map<number, TreePage>();

  /** With `meta`, another state that the file holds. */
  constructor(file: StoreBytes, meta: Meta = chooseMeta(file)) {
    const { pageBytes, pages, isLittle } = meta;
    this.#meta = meta;
    this.#source = { file, pageBytes, pages, isLittle };
    const decoder = new TextDecoder();
    this.#walk(meta.main, undefined, (key, value, isTable) => {
      // The package terminates names with a zero byte.
      const name = decoder.decode(key).replace(/\0$/, "");
      if (isTable) this.#tables.set(name, treeOf(value, 0, isLittle));
      return undefined;
    });
  }

  get tables(): ReadonlySet<string> {
    return new Set(this.#tables.keys());
  }

  /** The rows of a table in key order; none if the table is missing. */
  each(table: string, visit: Visit): void {
    const tree = this.#tables.get(table);
    if (tree !== undefined) this.#walk(tree, undefined, visit);
  }

  /** The rows of a table in descending key order; none if the table is missing. */
  eachBackwards(table: string, visit: Visit): void {
    const tree = this.#tables.get(table);
    if (tree !== undefined) this.#walk(tree, undefined, visit, true);
  }

  /**
   * The rows on all leaf pages in page order, in use or free: deleted rows stay in free pages until
   * they are overwritten. Skips pages that are not complete leaves, and values on separate pages
   * that were reused.
   */
  scan(visit: (place: LeafPosition, key: Uint8Array, value: Uint8Array) => void): void {
    for (let number = FIRST_TREE_PAGE; number < this.#source.pages; number++) {
      const page = unlessCorrupt(() => new TreePage(this.#source).load(number));
      if (page?.isLeaf !== true) continue;
      for (let index = 0; index < page.count; index++) {
        const value = unlessCorrupt(() => page.value(index));
        if (value === undefined || page.isTable(index)) continue;
        visit({ page: number, index, count: page.count }, page.key(index), value);
      }
    }
  }

  /** A row's value; undefined if there is no such row. */
  get(table: string, key: Uint8Array): Uint8Array | undefined {
    const tree = this.#tables.get(table);
    if (tree?.root === undefined) return undefined;
    let page = this.#cached(tree.root, tree.depth);
    for (let height = tree.depth - 1; !page.isLeaf; height--) {
      page = this.#cached(page.child(page.find(key)), height);
    }
    const at = page.find(key);
    return at < 0 ? undefined : page.value(at);
  }

  /** The pages of this state after the meta pages, see `usedPages`. */
  usedPages(): Uint8Array {
    const { free, main } = this.#meta;
    return usedPages(this.#source, [free, main, ...this.#tables.values()]);
  }

  /** Checks a limited number of the pages that lead to rows, see `checkBranches`. */
  checkBranches(pagesMax?: number): void {
    const { free, main } = this.#meta;
    checkBranches(this.#source, [free, main, ...this.#tables.values()], pagesMax);
  }

  /**
   * Reads every page of every tree and checks that each page belongs to one tree, that keys ascend,
   * and that the counts agree. Reports one line per tree, since corruption ends the walk through it.
   * Corruption of the tree itself is reported in preference to that of a large value.
   */
  check(report: (problem: string, place: CorruptionPlace) => void): void {
    const used = new Uint8Array(Math.ceil(this.#source.pages / 8));
    const trees: (readonly [string, Tree])[] = [
      [FREE_LIST, this.#meta.free],
      [TABLE_LIST, this.#meta.main],
      ...this.#tables,
    ];
    for (const [table, tree] of trees) {
      const name = describeTable(table);
      try {
        const rows = this.#walk(tree, used, () => undefined);
        if (rows !== tree.rows)
          report(`${name} has ${rows} rows instead of ${tree.rows}`, { table });
      } catch (error) {
        if (!(error instanceof CorruptionError)) throw error;
        const worst = (error.isInValue && this.#corruptionOfPages(tree)) || error;
        report(`${name}: ${worst.message}`, { ...worst.details, table });
      }
    }
  }

  /** Checks that the used and the free pages partition the file. Call it after `check` has passed. */
  accountForPages(): PageAccount {
    return accountForPages(this.usedPages(), this.#source.isLittle, (visit) => {
      this.#walk(this.#meta.free, undefined, (_key, record) => void visit(record));
    });
  }

  #corruptionOfPages(tree: Tree): CorruptionError | undefined {
    try {
      return void usedPages(this.#source, [tree]);
    } catch (error) {
      if (error instanceof CorruptionError) return error;
      throw error;
    }
  }

  #cached(number: number, height: number): TreePage {
    const known = this.#cache.get(number);
    if (known?.isLeaf === (height === 1) && height > 0) return known;
    const page = new TreePage(this.#source).load(number, height);
    if (this.#cache.size >= CACHED_PAGES) this.#cache.clear();
    this.#cache.set(number, page);
    return page;
  }

  /** Visits a tree's rows; returns their number. Marks pages in `used`, if given. */
  #walk(
    tree: Tree,
    used: Uint8Array | undefined,
    visit: (key: Uint8Array, value: Uint8Array, isTable: boolean) => boolean | undefined,
    isBackwards = false,
  ): number {
    let rows = 0;
    let before: Uint8Array | undefined;
    /** Keys of branches before the next row; only when walking forwards. */
    let atLeast: Uint8Array | undefined;
    const descend = (number: number, height: number): boolean => {
      if (used !== undefined) mark(used, number, 1, this.#source.pages);
      const page = new TreePage(this.#source).load(number, height);
      for (let step = 0; step < page.count; step++) {
        const at = isBackwards ? page.count - 1 - step : step;
        if (!page.isLeaf) {
          // The first key of a branch is meaningless.
          if (at > 0 && !isBackwards) atLeast = page.key(at);
          if (!descend(page.child(at), height - 1)) return false;
          continue;
        }
        const key = page.key(at);
        if (before !== undefined && !this.#isFree(tree)) {
          const order = compareBytes(before, key);
          if (isBackwards ? order <= 0 : order >= 0) {
            throw corruptPage(number, `the key of node ${at} is out of order`);
          }
        }
        if (atLeast !== undefined && !this.#isFree(tree)) {
          const isAfter = before === undefined || compareBytes(before, atLeast) < 0;
          if (!isAfter || compareBytes(key, atLeast) < 0) {
            throw corruptPage(number, "has keys outside the range of its parent page");
          }
        }
        atLeast = undefined;
        before = key;
        rows++;
        const apart = page.overflow(at);
        if (used !== undefined && apart !== undefined) {
          mark(used, apart.first, apart.count, this.#source.pages);
        }
        if (visit(key, page.value(at), page.isTable(at)) === false) return false;
      }
      return true;
    };
    if (tree.root !== undefined) descend(tree.root, tree.depth);
    return rows;
  }

  /**
   * Whether the tree is the free list, whose keys are numbers in machine byte order and do not sort
   * like their bytes.
   */
  #isFree(tree: Tree): boolean {
    return tree === this.#meta.free;
  }
}

function unlessCorrupt<T>(action: () => T): T | undefined {
  try {
    return action();
  } catch (error) {
    if (error instanceof CorruptionError) return undefined;
    throw error;
  }
}

function mark(used: Uint8Array, first: number, count: number, pages: number): void {
  // Pages outside are reported when they are read.
  for (let page = first; page < Math.min(first + count, pages); page++) {
    const bit = 1 << (page & 7);
    const bits = used[page >>> 3] ?? 0;
    if ((bits & bit) !== 0) throw corruptPage(page, "is used more than once");
    used[page >>> 3] = bits | bit;
  }
}
