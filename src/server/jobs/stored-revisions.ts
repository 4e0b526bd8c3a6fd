// SPDX-License-Identifier: Apache-2.0

import { copyBytes } from "../../base/bytes.ts";
import { pause, type Timers } from "../../base/contracts/timers.ts";
import {
  type Backend,
  etcdValueEnd,
  type RowVisitor,
  unlessUnreadable,
} from "../../core/backend/index.ts";
import { KvView, scanIntactRows } from "../../core/mvcc/index.ts";

/** A piece takes less than a millisecond, and most of the time is left to others. */
export const PIECE = { rows: 500, pairs: 500, bytes: 256 * 1024 };
export const PIECE_PAUSE_MS = 3;

/**
 * Visits every stored revision of every key, oldest first, in the background, until `visit` returns
 * false. A row is valid only during its call. Corrupt values are skipped, and a corrupt leaf ends the
 * visit; the backend has reported both.
 */
export async function storedRevisions(
  backend: Pick<Backend, "scan">,
  timers: Pick<Timers, "after">,
  visit: (row: KvView) => boolean,
): Promise<void> {
  for (let next: Uint8Array | undefined = new Uint8Array(0); next !== undefined;) {
    const from: Uint8Array = next;
    let [rows, bytes] = [0, 0];
    next = undefined;
    const visitRow: RowVisitor = (keys, keyStart, keyEnd, values, start, end) => {
      if (rows++ >= PIECE.rows || bytes >= PIECE.bytes) {
        next = copyBytes(keys.subarray(keyStart, keyEnd));
        return false;
      }
      bytes += end - start;
      return visit(new KvView(values, start, etcdValueEnd(values, start, end)));
    };
    unlessUnreadable(() => scanIntactRows(backend, from, undefined, visitRow));
    await pause(timers, PIECE_PAUSE_MS);
  }
}
