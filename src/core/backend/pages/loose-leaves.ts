// SPDX-License-Identifier: Apache-2.0
//
// Finds leaves by reading the file page by page. A store that has grown has its roots and its list of
// tables near the end of the file, so a truncation takes those and leaves most rows.
//
// Such a leaf may be free: its rows were once in a table, and may have been deleted since. Its large
// values may have been overwritten too, by pages that match their own checksums.

import { IS_LITTLE_ENDIAN as IS_LITTLE } from "../../../base/byte-order.ts";
import { unlessUnreadable } from "../corruption.ts";
import { FIRST_TREE_PAGE, PAGE_BYTES, PAGE_TRANSACTION } from "./format.ts";
import { livePages } from "./leaves.ts";
import { type StoreBytes, TreePage } from "./tree-page.ts";

export interface LooseLeaf {
  readonly number: number;
  readonly rows: number;
  readonly firstKey: Uint8Array;
  /** Whether it may have rows from after the state that is salvaged. */
  readonly isLater: boolean;
}

export class LooseLeaves {
  readonly all: LooseLeaf[] = [];
  readonly #file: StoreBytes;

  /** `file` verifies what it reads. Leaves from after `transaction` are later ones. */
  constructor(file: StoreBytes, transaction: number, isSkipped: (page: number) => boolean) {
    this.#file = file;
    const page = new TreePage(livePages(file));
    for (let number = FIRST_TREE_PAGE; number < file.size() / PAGE_BYTES; number++) {
      if (isSkipped(number) || unlessUnreadable(() => page.load(number, 1)) === undefined) continue;
      const isLater = numberAt(page.bytes, PAGE_TRANSACTION) > transaction;
      this.all.push({ number, rows: page.count, firstKey: page.key(0).slice(), isLater });
    }
  }

  load({ number }: LooseLeaf): TreePage {
    return new TreePage(livePages(this.#file)).load(number, 1);
  }
}

/** A value of a loose leaf; undefined if it cannot be read, or its pages were reused. */
export function looseValue(leaf: TreePage, at: number): Uint8Array | undefined {
  const value = unlessUnreadable(() => leaf.value(at));
  const run = value && leaf.overflow(at);
  if (value === undefined || run === undefined) return value;
  const pages = new Uint8Array(value.buffer);
  if (numberAt(pages, PAGE_TRANSACTION) > numberAt(leaf.bytes, PAGE_TRANSACTION)) return undefined;
  // The first of the reused pages begins a new page or run, and therefore with its own number.
  for (let page = 1; page * PAGE_BYTES < value.byteOffset + value.length; page++) {
    if (numberAt(pages, page * PAGE_BYTES) === run.first + page) return undefined;
  }
  return value;
}

function numberAt(bytes: Uint8Array, at: number): number {
  return Number(new DataView(bytes.buffer, bytes.byteOffset).getBigUint64(at, IS_LITTLE));
}
