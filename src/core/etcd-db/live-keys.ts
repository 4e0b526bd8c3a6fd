// SPDX-License-Identifier: Apache-2.0

import { FingerprintTable } from "./fingerprint-table.ts";
import type { KeyRows } from "./key-rows.ts";

const LIVE = 1;
const DEAD = 2;

/** Counts the keys that exist after the rows added so far. */
export class LiveKeys {
  readonly #states = new FingerprintTable();
  count = 0;

  /** Adds the scan's current row. */
  take(rows: KeyRows): void {
    rows.readUserKey();
    const state = rows.isTombstone ? DEAD : LIVE;
    const before = this.#states.set(rows.bytes, rows.userKeyStart, rows.userKeyEnd, state);
    if (state === LIVE && before !== LIVE) this.count++;
    if (state === DEAD && before === LIVE) this.count--;
  }
}
