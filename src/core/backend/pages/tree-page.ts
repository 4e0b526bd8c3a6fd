// SPDX-License-Identifier: Apache-2.0
//
// The parser for pages of the live store's file. LMDB maps its file and trusts every number in it;
// here every number is checked first, so that a corrupt file can be read.

import { compareSlices } from "../../../base/binary-string.ts";
import { EMPTY_BYTES } from "../../../base/bytes.ts";
import type { DiskFile } from "../../../base/contracts/disk.ts";
import { fromHalves } from "../../../base/halves.ts";
import { type CorruptionError, corruptPage, inValue } from "../corruption.ts";
import {
  DEPTH_MAX,
  FIRST_TREE_PAGE,
  LMDB_HEADER_BYTES as HEADER_BYTES,
  KIND_BRANCH,
  KIND_LEAF,
  KIND_MASK,
  KIND_OVERFLOW,
  NODE_HEADER_BYTES as NODE_BYTES,
  NODE_FLAGS,
  NODE_IS_TABLE,
  NODE_KEY_SIZE,
  NODE_OVERFLOW,
  NODE_OVERFLOW_BYTES,
  NODE_OVERFLOW_PAGES,
  PAGE_KIND,
  PAGE_LOWER,
  PAGE_RUN,
  PAGE_UPPER,
} from "./format.ts";

/** The part of the file that is read here. */
export type StoreBytes = Pick<DiskFile, "read" | "readInto" | "size">;

/** The context for reading pages. */
export interface PageSource {
  readonly file: Pick<StoreBytes, "readInto" | "size">;
  readonly pageBytes: number;
  /** Pages in use, now or earlier; later ones do not exist. */
  readonly pages: number;
  readonly isLittle: boolean;
}

/** How many bytes a key has in common with the nearest keys below and above it that a search has seen. */
export interface CommonPrefixes {
  below: number;
  above: number;
}

/** Consecutive pages. */
export interface PageRun {
  readonly first: number;
  readonly count: number;
}

/**
 * A page of a tree. Its memory is reused by each `load`, and `select` sets the positions of a node's
 * key and value in `bytes`. After `load`, no method reads outside of the page.
 */
export class TreePage {
  readonly bytes: Uint8Array;
  number = 0;
  isLeaf = false;
  count = 0;
  keyStart = 0;
  /** The end of the selected key, and the start of its value. */
  keyEnd = 0;
  /** Equal to `keyEnd` in a branch, and if the value is on overflow pages. */
  valueEnd = 0;
  isOverflowValue = false;
  readonly #view: DataView;
  readonly #source: PageSource;
  readonly #isLittle: boolean;
  /** Memory for `borrowValue`. */
  #run: Uint8Array = EMPTY_BYTES;

  constructor(source: PageSource) {
    this.bytes = new Uint8Array(source.pageBytes);
    this.#view = new DataView(this.bytes.buffer);
    this.#source = source;
    this.#isLittle = source.isLittle;
  }

  /**
   * Reads and checks a page. `height` is the number of pages from it to a row, 1 for a leaf; a descent
   * that passes it cannot follow a cycle. Throws a `CorruptionError`.
   */
  load(number: number, height?: number): this {
    const view = this.#view;
    this.number = number;
    this.count = 0;
    readPages(this.#source, number, this.bytes, view);
    const kind = view.getUint16(PAGE_KIND, this.#isLittle) & KIND_MASK;
    if (kind !== KIND_LEAF && kind !== KIND_BRANCH) this.#reject("is not a tree page");
    this.isLeaf = kind === KIND_LEAF;
    if (height !== undefined) this.#checkHeight(height);
    const lower = view.getUint16(PAGE_LOWER, this.#isLittle);
    const upper = view.getUint16(PAGE_UPPER, this.#isLittle);
    if (
      lower === 0 ||
      lower % 2 !== 0 ||
      lower > upper ||
      upper > this.bytes.length - HEADER_BYTES
    ) {
      this.#reject(`has invalid free space, from ${lower} to ${upper}`);
    }
    this.#checkNodes(lower / 2, HEADER_BYTES + upper);
    this.count = lower / 2;
    return this;
  }

  /** Takes the contents of a page that is loaded. */
  copy(other: TreePage): this {
    this.bytes.set(other.bytes);
    this.number = other.number;
    this.isLeaf = other.isLeaf;
    this.count = other.count;
    return this;
  }

  #checkHeight(height: number): void {
    if (height < 1 || height > DEPTH_MAX)
      this.#reject(`is in a tree of impossible depth ${height}`);
    if (this.isLeaf === (height === 1)) return;
    this.#reject(this.isLeaf ? "is not a branch page" : "is not a leaf page");
  }

  /** LMDB leaves no gap between nodes, so their sizes add up unless one, or their number, is wrong. */
  #checkNodes(count: number, lowest: number): void {
    const view = this.#view;
    const isLittle = this.#isLittle;
    const { isLeaf } = this;
    const { pageBytes, pages } = this.#source;
    let filled = lowest;
    for (let at = 0; at < count; at++) {
      const start = HEADER_BYTES + view.getUint16(HEADER_BYTES + 2 * at, isLittle);
      if (start < lowest || start % 2 !== 0 || start + NODE_BYTES > pageBytes) this.#overflows(at);
      const size = view.getUint32(start, isLittle);
      const flags = view.getUint16(start + NODE_FLAGS, isLittle);
      let length = NODE_BYTES + view.getUint16(start + NODE_KEY_SIZE, isLittle);
      if (!isLeaf) {
        const child = fromHalves(flags, size);
        if (child < FIRST_TREE_PAGE || child >= pages) {
          this.#reject(`refers to page ${child}, but the store has ${pages} pages`);
        }
      } else if (flags === NODE_OVERFLOW) length += NODE_OVERFLOW_BYTES;
      else if (flags === 0 || flags === NODE_IS_TABLE) length += size;
      else this.#reject(`node ${at} has an unknown type`);
      if (start + length > pageBytes) this.#overflows(at);
      filled += length + (length & 1);
    }
    if (filled !== pageBytes) this.#reject("has nodes that do not add up to its size");
  }

  #overflows(at: number): never {
    this.#reject(`node ${at} extends beyond the page`);
  }

  #reject(problem: string): never {
    throw corruptPage(this.number, problem);
  }

  select(at: number): void {
    const view = this.#view;
    const isLittle = this.#isLittle;
    const start = HEADER_BYTES + view.getUint16(HEADER_BYTES + 2 * at, isLittle);
    this.keyStart = start + NODE_BYTES;
    this.keyEnd = this.keyStart + view.getUint16(start + NODE_KEY_SIZE, isLittle);
    this.isOverflowValue = this.isLeaf && this.#flags === NODE_OVERFLOW;
    this.valueEnd = this.keyEnd + (this.isLeaf && !this.isOverflowValue ? this.#size : 0);
  }

  /** Of the selected node. In a branch, size and flags together are the number of the child. */
  get #size(): number {
    return this.#view.getUint32(this.keyStart - NODE_BYTES, this.#isLittle);
  }

  get #flags(): number {
    return this.#view.getUint16(this.keyStart - NODE_BYTES + NODE_FLAGS, this.#isLittle);
  }

  /** Shares the page's memory. */
  key(at: number): Uint8Array {
    this.select(at);
    return this.bytes.subarray(this.keyStart, this.keyEnd);
  }

  /** The length of a leaf's value, also of one on overflow pages. */
  valueBytes(at: number): number {
    this.select(at);
    return this.#size;
  }

  /** Whether the node describes a table. */
  isTable(at: number): boolean {
    this.select(at);
    return this.#flags === NODE_IS_TABLE;
  }

  /** Number of the page below a branch's node. */
  child(at: number): number {
    this.select(at);
    return fromHalves(this.#flags, this.#size);
  }

  /** The first node from `low` on whose key is not below `key`; `count` if there is none. */
  search(key: Uint8Array, low: number): number {
    let first = low;
    for (let high = this.count; first < high;) {
      const middle = (first + high) >>> 1;
      if (this.#compare(middle, key) < 0) first = middle + 1;
      else high = middle;
    }
    return first;
  }

  /**
   * The node of a leaf that has this key, or -1; the node of a branch that leads to the key. Keys have
   * long common prefixes, and one between two others has the prefix that both share with `key`.
   * So comparisons skip that many bytes, and `bounds` passes the two lengths on to the next page.
   */
  find(key: Uint8Array, bounds: CommonPrefixes = { below: 0, above: 0 }): number {
    const { bytes, isLeaf } = this;
    const view = this.#view;
    const isLittle = this.#isLittle;
    const keyBytes = key.length;
    let { below, above } = bounds;
    // A branch's first key is meaningless, and each other one is a lower bound of its subtree.
    let low = isLeaf ? 0 : 1;
    for (let high = this.count; low < high;) {
      const middle = (low + high) >>> 1;
      const node = HEADER_BYTES + view.getUint16(HEADER_BYTES + 2 * middle, isLittle);
      const length = view.getUint16(node + NODE_KEY_SIZE, isLittle);
      const start = node + NODE_BYTES;
      const end = Math.min(length, keyBytes);
      let at = Math.min(below, above);
      while (at < end && bytes[start + at] === key[at]) at++;
      const order =
        at < end ? (bytes[start + at] as number) - (key[at] as number) : length - keyBytes;
      if (order === 0 && isLeaf) return middle;
      if (order <= 0) {
        low = middle + 1;
        below = at;
      } else {
        high = middle;
        above = at;
      }
    }
    bounds.below = below;
    bounds.above = above;
    return isLeaf ? -1 : low - 1;
  }

  #compare(at: number, key: Uint8Array): number {
    this.select(at);
    return compareSlices(this.bytes, this.keyStart, this.keyEnd, key, 0, key.length);
  }

  /**
   * The overflow pages of a leaf's value; undefined if the value is in the page itself. A value that
   * has replaced a larger one may have more pages than it needs.
   */
  overflow(at: number): PageRun | undefined {
    this.select(at);
    if (!this.isOverflowValue) return undefined;
    const first = number64(this.#view, this.keyEnd, this.#isLittle);
    const count = number64(this.#view, this.keyEnd + NODE_OVERFLOW_PAGES, this.#isLittle);
    if (HEADER_BYTES + this.#size <= count * this.bytes.length) return { first, count };
    this.#reject(`the value of node ${at} is larger than its ${count} pages`);
  }

  /** A leaf's value, which is valid until the next `load`. */
  value(at: number): Uint8Array {
    const value = this.borrowValue(at);
    this.#run = EMPTY_BYTES;
    return value;
  }

  /** A leaf's value without an allocation: it is valid only until the next call with this `lender`. */
  borrowValue(at: number, lender: TreePage = this): Uint8Array {
    const run = this.overflow(at);
    if (run === undefined) return this.bytes.subarray(this.keyEnd, this.valueEnd);
    return inValue(() => this.#readValue(run, lender));
  }

  /** The last bytes of a value on overflow pages. Only their pages are read. */
  valueTail(at: number, length: number): Uint8Array {
    const { first } = this.overflow(at) as PageRun;
    const { file, pageBytes } = this.#source;
    const end = HEADER_BYTES + this.#size;
    const start = Math.floor((end - length) / pageBytes) * pageBytes;
    const pages = new Uint8Array(Math.ceil(end / pageBytes) * pageBytes - start);
    if (file.readInto(pages, first * pageBytes + start) < pages.length) throw beyondEnd(first);
    return pages.subarray(end - start - length, end - start);
  }

  #readValue(run: PageRun, lender: TreePage): Uint8Array {
    const { file, pageBytes } = this.#source;
    const end = HEADER_BYTES + this.#size;
    const length = Math.ceil(end / pageBytes) * pageBytes;
    if (length > lender.#run.length) {
      if (run.first * pageBytes + length > file.size()) throw beyondEnd(run.first);
      lender.#run = new Uint8Array(length);
    }
    const view = new DataView(lender.#run.buffer);
    readPages(this.#source, run.first, lender.#run.subarray(0, length), view);
    const kind = view.getUint16(PAGE_KIND, this.#isLittle) & KIND_MASK;
    if (kind !== KIND_OVERFLOW || view.getUint32(PAGE_RUN, this.#isLittle) !== run.count) {
      throw corruptPage(run.first, "does not have the expected value");
    }
    return lender.#run.subarray(HEADER_BYTES, end);
  }
}

/** Fills `target` with consecutive pages, the first of which has its own number in its header. */
function readPages(source: PageSource, first: number, target: Uint8Array, view: DataView): void {
  const { file, pageBytes, pages, isLittle } = source;
  if (first < FIRST_TREE_PAGE || first + target.length / pageBytes > pages) {
    throw corruptPage(first, `is referred to, but the store has ${pages} pages`);
  }
  if (file.readInto(target, first * pageBytes) < target.length) throw beyondEnd(first);
  if (number64(view, 0, isLittle) !== first) {
    throw corruptPage(first, "has the wrong page number");
  }
}

function beyondEnd(page: number): CorruptionError {
  return corruptPage(page, "is beyond the end of the file");
}

/** Not exact above 2^53, which is far beyond the end of any file. */
function number64(view: DataView, at: number, isLittle: boolean): number {
  const low = view.getUint32(isLittle ? at : at + 4, isLittle);
  return fromHalves(view.getUint32(isLittle ? at + 4 : at, isLittle), low);
}
