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
import { IS_LITTLE_ENDIAN } from "../../base/byte-order.ts";
import { invariant } from "../../base/invariant.ts";
import { BackendError } from "./backend.ts";
import type { TreeShape } from "./lmdb-meta.ts";
import { type PageSource, TreePage } from "./lmdb-page.ts";

const OPEN_ATTEMPTS_MAX = 3;
/** The size of the file is not known without a system call. No page of a real one has this number. */
const PAGES_MAX = 2 ** 40;

/** Keys with `from` <= key < `to`; a missing bound does not limit them. */
export interface KeyRange {
  readonly from: Uint8Array | undefined;
  readonly to: Uint8Array | undefined;
  readonly isBackwards?: boolean;
}

/** Gets the nodes [first, end) of a leaf, which is valid during the call; false ends the walk. */
export type LeafVisitor = (leaf: TreePage, first: number, end: number) => boolean;

interface Walk {
  readonly isBackwards: boolean;
  readonly visit: LeafVisitor;
}

export class LeafReader {
  /** Undefined after `close`: the number may belong to another file then. */
  #descriptor: number | undefined;
  readonly #source: PageSource;
  /** Pages that no walk uses. A visitor may start another walk. */
  readonly #spare: TreePage[] = [];

  /** Takes over the descriptor of the store's file. */
  constructor(descriptor: number, pageBytes: number) {
    this.#descriptor = descriptor;
    const file: PageSource["file"] = {
      readInto: (target, position) => readSync(descriptor, target, 0, target.length, position),
      size: () => fstatSync(descriptor).size,
    };
    this.#source = { file, pageBytes, pages: PAGES_MAX, isLittle: IS_LITTLE_ENDIAN };
  }

  /** Visits the leaves with keys of the range, in its order; false if the visitor ended the walk. */
  walk({ root, depth }: TreeShape, range: KeyRange, visit: LeafVisitor): boolean {
    const { from, to, isBackwards = false } = range;
    if (root === undefined) return true;
    return this.#descend(root, depth, from, to, { isBackwards, visit });
  }

  close(): void {
    if (this.#descriptor !== undefined) closeSync(this.#descriptor);
    this.#descriptor = undefined;
  }

  #descend(
    number: number,
    height: number,
    from: Uint8Array | undefined,
    to: Uint8Array | undefined,
    walk: Walk,
  ): boolean {
    invariant(this.#descriptor !== undefined, "a closed store is not read");
    const page = this.#spare.pop() ?? new TreePage(this.#source);
    try {
      page.load(number, height);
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
        if (!this.#descend(page.child(at), height - 1, low, high, walk)) return false;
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
