// SPDX-License-Identifier: Apache-2.0
//
// Linux caches a large write as one unit, and adds all of it to a process's `write_bytes` whenever a later
// write changes a part. So zeros that small records will replace are written in small blocks.

export const SMALL_BLOCK_BYTES = 8192;
/** Each write costs CPU time, so blocks grow until there is at most one in this time, on average. */
const WRITE_GAP_MS = 20;
/** After this time, the rest of a range is written at once, since a commit may wait for it. */
const RANGE_MS_MAX = 50;

/** Splits the successive ranges of zeros of one writer. */
export class ZeroBlocks {
  readonly #nowMs: () => number;
  #endedMs = Number.NEGATIVE_INFINITY;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** Write each block before taking the next one. */
  *of(position: number, length: number): Generator<{ at: number; bytes: number }> {
    const beganMs = this.#nowMs();
    const writesMax = Math.max((beganMs - this.#endedMs) / WRITE_GAP_MS, 1);
    const blockBytes = SMALL_BLOCK_BYTES * Math.ceil(length / writesMax / SMALL_BLOCK_BYTES || 1);
    for (let at = position, end = position + length; at < end;) {
      const isLate = this.#nowMs() - beganMs >= RANGE_MS_MAX;
      const bytes = isLate ? end - at : Math.min(blockBytes, end - at);
      yield { at, bytes };
      at += bytes;
    }
    this.#endedMs = this.#nowMs();
  }
}
