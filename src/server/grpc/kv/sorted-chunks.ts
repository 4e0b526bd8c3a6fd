// SPDX-License-Identifier: Apache-2.0

import type { RangeRequest } from "../../../api/gen/etcdserverpb.ts";
import { SlicedRange } from "../../../core/apply/index.ts";
import type { MvccStore } from "../../../core/mvcc/index.ts";
import type { RangeChunk } from "./range-chunks.ts";

/** Keys visited in one step: less than a millisecond. */
const ROWS_PER_STEP = 1000;

/** A range that is not in the order of its keys: read and sorted as a whole, then split. */
export class SortedChunks {
  readonly #range: SlicedRange;
  readonly #bytesWanted: number;
  #sent = 0;

  constructor(store: MvccStore, request: RangeRequest, bytesWanted: number) {
    this.#range = new SlicedRange(store, request);
    this.#bytesWanted = bytesWanted;
  }

  /** Does one step: returns the next chunk, nothing yet, or that the revision was compacted. */
  step(): RangeChunk | "compacted" | undefined {
    const { result } = this.#range;
    if (result === undefined) {
      this.#range.step(ROWS_PER_STEP);
      return undefined;
    }
    if (result.kind === "error") return "compacted";
    const { kvs, projection, count, more } = result;
    const from = this.#sent;
    for (let bytes = 0; this.#sent < kvs.length && bytes < this.#bytesWanted; this.#sent++) {
      const kv = kvs[this.#sent];
      if (kv !== undefined) bytes += kv.end - kv.start;
    }
    const last = this.#sent < kvs.length ? undefined : { count, more };
    return { kvs: kvs.slice(from, this.#sent), projection, last };
  }

  /** See `SlicedRange`. */
  takeHeldBytes(): number {
    return this.#range.takeHeldBytes();
  }

  close(): void {
    this.#range.close();
  }
}
