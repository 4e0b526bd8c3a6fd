// SPDX-License-Identifier: Apache-2.0
//
// Reads ranges of the live store from its file, a page at a time. The `lmdb` package makes one native
// call for each row, which costs about as much as reading a page with fifteen.
//
// Invariants:
// - The caller holds a read transaction, and passes a root page from it. LMDB neither changes nor
//   reuses a page of that state until the transaction ends, and has written it to the file before.
// - The descriptor is of the file that LMDB has opened, see `openWithFile`.
// - Nothing is kept from one walk to the next, so there is nothing to invalidate.
// - A page that LMDB cannot have written throws an `LmdbCorruptionError`.

import { closeSync, fstatSync, openSync, readSync, statSync } from "node:fs";
import { compareSlices } from "../../base/binary-string.ts";
import { IS_LITTLE_ENDIAN as IS_LITTLE } from "../../base/byte-order.ts";
import { invariant } from "../../base/invariant.ts";
import { BackendError } from "./backend.ts";
import {
  LMDB_HEADER_BYTES as HEADER_BYTES,
  KIND_BRANCH,
  KIND_LEAF,
  KIND_MASK,
  NODE_FLAGS,
  NODE_HEADER_BYTES,
  NODE_KEY_SIZE,
  NODE_OVERFLOW,
  PAGE_KIND,
  PAGE_LOWER,
} from "./lmdb-format.ts";
import { LmdbCorruptionError } from "./lmdb-page.ts";

/** LMDB's own limit for the depth of a tree. */
const DEPTH_MAX = 32;
const OPEN_ATTEMPTS_MAX = 3;
const TWO_32 = 2 ** 32;

/** Keys with `from` <= key < `to`; a missing bound does not limit them. */
export interface KeyRange {
  readonly from: Uint8Array | undefined;
  readonly to: Uint8Array | undefined;
  readonly isBackwards?: boolean;
  /** The nodes of most leaves are not needed: a page is read in full only when one is selected. */
  readonly isCount?: boolean;
}

/** Gets the nodes [first, end) of a leaf, which is valid during the call; false ends the walk. */
export type LeafVisitor = (leaf: LoadedPage, first: number, end: number) => boolean;

interface Walk {
  readonly isBackwards: boolean;
  readonly isCount: boolean;
  readonly visit: LeafVisitor;
}

/** Memory for one page, reused for many. `select` sets the positions of a node's key and value. */
export class LoadedPage {
  readonly bytes: Uint8Array;
  isLeaf = false;
  count = 0;
  keyStart = 0;
  /** Also the start of the value. */
  keyEnd = 0;
  /** Equal to `keyEnd` in a branch, and if the value is on overflow pages. */
  valueEnd = 0;
  isOverflowValue = false;
  readonly #view: DataView;
  #descriptor = -1;
  #number = 0;
  #isWhole = false;

  constructor(pageBytes: number) {
    this.bytes = new Uint8Array(pageBytes);
    this.#view = new DataView(this.bytes.buffer);
  }

  load(descriptor: number, number: number, isHeaderFirst: boolean): void {
    const { bytes } = this;
    const view = this.#view;
    this.#descriptor = descriptor;
    this.#number = number;
    this.#read(isHeaderFirst ? HEADER_BYTES : bytes.length);
    if (view.getBigUint64(0, IS_LITTLE) !== BigInt(number)) {
      throw new LmdbCorruptionError(number, "has the wrong page number");
    }
    const kind = view.getUint16(PAGE_KIND, IS_LITTLE) & KIND_MASK;
    this.isLeaf = kind === KIND_LEAF;
    this.count = view.getUint16(PAGE_LOWER, IS_LITTLE) >>> 1;
    const isTree = this.isLeaf || (kind === KIND_BRANCH && this.count > 0);
    if (!isTree || HEADER_BYTES + 2 * this.count > bytes.length) {
      throw new LmdbCorruptionError(number, "is not a tree page");
    }
  }

  select(at: number): void {
    if (!this.#isWhole) this.#read(this.bytes.length);
    const view = this.#view;
    const start = HEADER_BYTES + view.getUint16(HEADER_BYTES + 2 * at, IS_LITTLE);
    this.keyStart = start + NODE_HEADER_BYTES;
    if (this.keyStart > this.bytes.length) this.#overflows(at);
    this.keyEnd = this.keyStart + view.getUint16(start + NODE_KEY_SIZE, IS_LITTLE);
    this.isOverflowValue = (view.getUint16(start + NODE_FLAGS, IS_LITTLE) & NODE_OVERFLOW) !== 0;
    const hasValue = this.isLeaf && !this.isOverflowValue;
    this.valueEnd = this.keyEnd + (hasValue ? view.getUint32(start, IS_LITTLE) : 0);
    if (this.valueEnd > this.bytes.length) this.#overflows(at);
  }

  /** A copy of a node's key. */
  key(at: number): Uint8Array {
    this.select(at);
    return this.bytes.slice(this.keyStart, this.keyEnd);
  }

  /** Number of the page below a branch's node. */
  child(at: number): number {
    this.select(at);
    const start = this.keyStart - NODE_HEADER_BYTES;
    const view = this.#view;
    return (
      view.getUint32(start, IS_LITTLE) + view.getUint16(start + NODE_FLAGS, IS_LITTLE) * TWO_32
    );
  }

  /** The first node from `low` on whose key is not below `key`; `count` if there is none. */
  search(key: Uint8Array, low: number): number {
    let first = low;
    for (let high = this.count; first < high; ) {
      const middle = (first + high) >>> 1;
      this.select(middle);
      const order = compareSlices(this.bytes, this.keyStart, this.keyEnd, key, 0, key.length);
      if (order < 0) first = middle + 1;
      else high = middle;
    }
    return first;
  }

  #read(length: number): void {
    const { bytes } = this;
    if (readSync(this.#descriptor, bytes, 0, length, this.#number * bytes.length) < length) {
      throw new LmdbCorruptionError(this.#number, "is beyond the end of the file");
    }
    this.#isWhole = length === bytes.length;
  }

  #overflows(at: number): never {
    throw new LmdbCorruptionError(this.#number, `node ${at} extends beyond the page`);
  }
}

export class LeafReader {
  /** Undefined after `close`: the number may belong to another file then. */
  #descriptor: number | undefined;
  readonly #pageBytes: number;
  /** Pages that no walk uses. A visitor may start another walk. */
  readonly #spare: LoadedPage[] = [];

  /** Takes over the descriptor of the store's file. */
  constructor(descriptor: number, pageBytes: number) {
    this.#descriptor = descriptor;
    this.#pageBytes = pageBytes;
  }

  /** Visits the leaves with keys of the range, in its order; false if the visitor ended the walk. */
  walk(root: number | undefined, range: KeyRange, visit: LeafVisitor): boolean {
    const { from, to, isBackwards = false, isCount = false } = range;
    if (root === undefined) return true;
    return this.#descend(root, 1, from, to, { isBackwards, isCount, visit });
  }

  close(): void {
    if (this.#descriptor !== undefined) closeSync(this.#descriptor);
    this.#descriptor = undefined;
  }

  #descend(
    number: number,
    depth: number,
    from: Uint8Array | undefined,
    to: Uint8Array | undefined,
    walk: Walk,
  ): boolean {
    invariant(this.#descriptor !== undefined, "a closed store is not read");
    if (depth > DEPTH_MAX) throw new LmdbCorruptionError(number, "is too deep in the tree");
    const page = this.#spare.pop() ?? new LoadedPage(this.#pageBytes);
    try {
      const hasBound = from !== undefined || to !== undefined;
      page.load(this.#descriptor, number, walk.isCount && !hasBound);
      // A branch's first key is meaningless, and each other one is a lower bound of its subtree.
      const skipped = page.isLeaf ? 0 : 1;
      const first = from === undefined ? 0 : page.search(from, skipped) - skipped;
      const end = to === undefined ? page.count : page.search(to, skipped);
      if (page.isLeaf) return first >= end || walk.visit(page, first, end);
      for (let step = first; step < end; step++) {
        const at = walk.isBackwards ? end - 1 - (step - first) : step;
        // Only the outer subtrees can have keys outside the bounds.
        const low = at === first ? from : undefined;
        const high = at === end - 1 ? to : undefined;
        if (!this.#descend(page.child(at), depth + 1, low, high, walk)) return false;
      }
      return true;
    } finally {
      this.#spare.push(page);
    }
  }
}

/** Opens an environment and a descriptor of its file, which a defragmentation may replace meanwhile. */
export function openWithFile<Environment extends { close(): Promise<void> }>(
  file: string,
  open: () => Environment,
): [Environment, number] {
  for (let attempt = 0; attempt < OPEN_ATTEMPTS_MAX; attempt++) {
    const before = statSync(file, { bigint: true, throwIfNoEntry: false })?.ino;
    const environment = open();
    let isSame = false;
    try {
      const descriptor = openSync(file, "r");
      isSame = before === undefined || before === fstatSync(descriptor, { bigint: true }).ino;
      if (isSame) return [environment, descriptor];
      closeSync(descriptor);
    } finally {
      if (!isSame) void environment.close();
    }
  }
  throw new BackendError(`${file} was replaced each time it was opened`);
}
