// SPDX-License-Identifier: Apache-2.0

import { compareSlices } from "../../base/binary-string.ts";
import { compareBytes } from "../../base/bytes.ts";

/** The keys with `from` <= key < `to`, or to the end. */
export interface KeySpan {
  readonly from: Uint8Array;
  readonly to: Uint8Array | undefined;
}

/** A union of ranges. Looking up a key allocates nothing. */
export class KeySet {
  /** Ascending, with gaps between them. */
  readonly spans: KeySpan[] = [];

  constructor(ranges: readonly KeySpan[]) {
    const { spans } = this;
    for (const next of ranges.toSorted((a, b) => compareBytes(a.from, b.from))) {
      const last = spans.at(-1);
      if (last === undefined || isBelow(last.to, next.from)) spans.push(next);
      else if (isBelow(last.to, next.to)) spans[spans.length - 1] = { ...last, to: next.to };
    }
  }

  /** Whether the key in bytes [start, end) is in the set. */
  has(bytes: Uint8Array, start: number, end: number): boolean {
    let low = 0;
    let high = this.spans.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      const { from, to } = this.spans[middle] as KeySpan;
      if (compareSlices(bytes, start, end, from, 0, from.length) < 0) high = middle;
      else if (to === undefined || compareSlices(bytes, start, end, to, 0, to.length) < 0)
        return true;
      else low = middle + 1;
    }
    return false;
  }
}

/** Undefined is above every key. */
function isBelow(a: Uint8Array | undefined, b: Uint8Array | undefined): boolean {
  return a !== undefined && (b === undefined || compareBytes(a, b) < 0);
}
