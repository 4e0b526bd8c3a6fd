// SPDX-License-Identifier: Apache-2.0

import { REVISION_BYTES, TOMBSTONE_BYTES, writeRevision } from "../../base/revision-key.ts";

/**
 * Rows of `key` to remove, which are dequeued in key order. It is a binary heap of numbers: sorting
 * would block the loop, and an array of bytes for each row would be most of a compaction's garbage.
 */
export class DeleteQueue {
  readonly #mains: number[] = [];
  /** The sub revision doubled, plus 1 for a tombstone, as in a mark. */
  readonly #lows: number[] = [];
  readonly #row = new Uint8Array(REVISION_BYTES);
  readonly #tombstone = new Uint8Array(TOMBSTONE_BYTES);
  #lastMain = -1;
  #lastSub = 0;
  /** Whether the row that was taken last directly follows the one before it. */
  isAdjacent = false;

  get size(): number {
    return this.#mains.length;
  }

  add(main: number, sub: number, tombstone: boolean): void {
    const low = 2 * sub + (tombstone ? 1 : 0);
    let at = this.size;
    while (at > 0 && !this.#isBefore((at - 1) >>> 1, main, low))
      at = this.#move((at - 1) >>> 1, at);
    this.#mains[at] = main;
    this.#lows[at] = low;
  }

  /** Removes the first row, and returns its key, which is valid until the next call. */
  take(): Uint8Array {
    const main = this.#mains[0] as number;
    const low = this.#lows[0] as number;
    this.#removeFirst();
    const tombstone = low % 2 === 1;
    const sub = Math.floor(low / 2);
    const follows = main === this.#lastMain && sub === this.#lastSub + 1;
    this.isAdjacent = follows || (main === this.#lastMain + 1 && sub === 0);
    this.#lastMain = main;
    this.#lastSub = sub;
    const row = tombstone ? this.#tombstone : this.#row;
    writeRevision(row, main, sub, tombstone);
    return row;
  }

  #removeFirst(): void {
    const mains = this.#mains;
    const lows = this.#lows;
    const main = mains.pop() as number;
    const low = lows.pop() as number;
    const { length } = mains;
    if (length === 0) return;
    let at = 0;
    for (let child = 1; child < length; child = 2 * at + 1) {
      const hasRight = child + 1 < length;
      if (hasRight && this.#isBefore(child + 1, mains[child] as number, lows[child] as number))
        child++;
      if (!this.#isBefore(child, main, low)) break;
      at = this.#move(child, at);
    }
    mains[at] = main;
    lows[at] = low;
  }

  #isBefore(at: number, main: number, low: number): boolean {
    const own = this.#mains[at] as number;
    return own < main || (own === main && (this.#lows[at] as number) < low);
  }

  /** Returns the place that has become free. */
  #move(from: number, to: number): number {
    this.#mains[to] = this.#mains[from] as number;
    this.#lows[to] = this.#lows[from] as number;
    return from;
  }
}
