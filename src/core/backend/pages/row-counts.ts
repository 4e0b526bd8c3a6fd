// SPDX-License-Identifier: Apache-2.0
//
// Counts the rows of a key range. LMDB's branch pages do not say how many rows lie below them, so a first
// count reads every leaf of the range. It remembers the number for each page that it covered completely.
// LMDB copies a page and all pages above it to change a row, so that number holds while the page has the same
// version. A later count reads only the edges of its range and the pages that have changed.

import type { CountedPiece } from "../backend.ts";
import { PageMissing } from "../missing-page.ts";
import type { SliceTimer } from "../slice-timer.ts";
import { type KeyRange, type LeafReader, nodesWithin } from "./leaves.ts";
import type { TreeShape } from "./meta.ts";
import type { TreePage } from "./tree-page.ts";

/** A slot has a page's number, its version and its rows. */
const SLOT_WORDS = 3;
const SLOT_BYTES = SLOT_WORDS * Uint32Array.BYTES_PER_ELEMENT;

interface Count {
  rows: number;
  next: Uint8Array | undefined;
  readonly rowsMax: number;
  readonly isBackwards: boolean;
  readonly timer: SliceTimer | undefined;
}

export class RowCounts {
  readonly #pages: LeafReader;
  /** A page's number determines its slot. Only the slots that were used are resident. */
  #slots = new Uint32Array(SLOT_WORDS);

  /** Remembers next to nothing until `resize`. */
  constructor(pages: LeafReader) {
    this.#pages = pages;
  }

  resize(bytes: number): void {
    this.#slots = new Uint32Array(SLOT_WORDS * Math.max(Math.floor(bytes / SLOT_BYTES), 1));
  }

  /** Counts in the range's direction, and stops after `rowsMax`, by the timer, or at a missing page. */
  count(tree: TreeShape, range: KeyRange, rowsMax: number, timer?: SliceTimer): CountedPiece {
    const isBackwards = range.isBackwards ?? false;
    const count: Count = { rows: 0, next: undefined, rowsMax, isBackwards, timer };
    const { root, depth } = tree;
    if (root !== undefined) {
      this.#add(this.#pages.borrow(root, depth), depth, range.from, range.to, count);
    }
    return { count: count.rows, next: count.next };
  }

  /** Gives `page` back. */
  #add(
    page: TreePage,
    height: number,
    from: Uint8Array | undefined,
    to: Uint8Array | undefined,
    count: Count,
  ): void {
    const before = count.rows;
    try {
      if (page.isLeaf) addLeaf(page, from, to, count);
      else this.#addChildren(page, height, from, to, count);
      const isWhole = from === undefined && to === undefined && count.next === undefined;
      if (isWhole) this.#remember(page.number, count.rows - before);
    } finally {
      this.#pages.giveBack(page);
    }
  }

  #addChildren(
    branch: TreePage,
    height: number,
    from: Uint8Array | undefined,
    to: Uint8Array | undefined,
    count: Count,
  ): void {
    const { first, end } = nodesWithin(branch, from, to);
    for (let step = first; step < end && count.next === undefined; step++) {
      const at = count.isBackwards ? end - 1 - (step - first) : step;
      const low = at === first ? from : undefined;
      const high = at === end - 1 ? to : undefined;
      const isWhole = low === undefined && high === undefined;
      const known = isWhole ? this.#rowsBelow(branch.child(at)) : undefined;
      if (known !== undefined && count.rows + known <= count.rowsMax) {
        count.rows += known;
        continue;
      }
      try {
        const child = this.#pages.borrowChild(branch, at, height - 1, count.isBackwards ? at : end);
        this.#add(child, height - 1, low, high, count);
      } catch (error) {
        // Only a slice may end early. Its child has counted nothing, or it would have ended the slice itself.
        const isSlice = count.timer !== undefined && !count.isBackwards;
        if (!(error instanceof PageMissing) || !isSlice || at === first) throw error;
        count.next = branch.key(at).slice();
      }
    }
  }

  #rowsBelow(page: number): number | undefined {
    const slots = this.#slots;
    const at = (SLOT_WORDS * page) % slots.length;
    const isKnown = slots[at] === page && slots[at + 1] === this.#pages.versionOf(page);
    return isKnown ? slots[at + 2] : undefined;
  }

  #remember(page: number, rows: number): void {
    const slots = this.#slots;
    const at = (SLOT_WORDS * page) % slots.length;
    slots[at] = page;
    slots[at + 1] = this.#pages.versionOf(page);
    slots[at + 2] = rows;
  }
}

function addLeaf(
  leaf: TreePage,
  from: Uint8Array | undefined,
  to: Uint8Array | undefined,
  count: Count,
): void {
  const { first, end } = nodesWithin(leaf, from, to);
  if (first >= end) return;
  const left = count.timer?.isOver() ? 0 : count.rowsMax - count.rows;
  count.rows += Math.min(left, end - first);
  if (left < end - first) {
    count.next = leaf.key(count.isBackwards ? end - 1 - left : first + left).slice();
  }
}
