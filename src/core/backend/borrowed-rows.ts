// SPDX-License-Identifier: Apache-2.0
//
// Makes the validity of rows as short under test as the `Backend` contract says it is.

import { lend, POISONS_BORROWED, reclaim } from "../../base/borrowed-bytes.ts";
import type { RowVisitor } from "./backend.ts";

/** The value of the latest `get`, which the next read of the backend invalidates. */
export class BorrowedValue {
  #lent: Uint8Array | undefined;

  /** Invalidates the previous value. */
  replace(value: Uint8Array | undefined): Uint8Array | undefined {
    if (!POISONS_BORROWED) return value;
    const previous = this.#lent;
    this.#lent = value && lend(value);
    if (previous !== undefined) reclaim(previous);
    return this.#lent;
  }
}

/** A visitor whose key and value are invalidated after each row. */
export function lendingRows(visit: RowVisitor): RowVisitor {
  if (!POISONS_BORROWED) return visit;
  return (keys, keyStart, keyEnd, values, valueStart, valueEnd) => {
    const key = lend(keys.subarray(keyStart, keyEnd));
    const value = lend(values.subarray(valueStart, valueEnd));
    const wantsMore = visit(key, 0, key.length, value, 0, value.length);
    reclaim(key);
    reclaim(value);
    return wantsMore;
  };
}
