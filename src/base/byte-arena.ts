// SPDX-License-Identifier: Apache-2.0

import { copySlice } from "./bytes.ts";

/**
 * Memory in blocks that are filled in order and never reused: cheaper than one allocation each, and
 * valid as long as it is referenced. A reference keeps its whole block alive, so copy a few bytes that
 * are kept for long. Blocks are not zeroed: the caller writes every byte that it takes.
 */
export class ByteArena {
  /** The current block; valid until the next `reserve`. */
  buffer: Uint8Array;
  #block: ArrayBufferLike = new ArrayBuffer(0);
  readonly #blockBytes: number;
  #used = 0;

  constructor(blockBytes = 64 * 1024) {
    this.#blockBytes = blockBytes;
    this.buffer = new Uint8Array(this.#block);
  }

  /** Reserves `size` bytes in `buffer` and returns the position of the first. */
  reserve(size: number): number {
    if (this.#used + size > this.buffer.length) {
      this.#block = Buffer.allocUnsafeSlow(Math.max(size, this.#blockBytes)).buffer;
      this.buffer = new Uint8Array(this.#block);
      this.#used = 0;
    }
    return this.#used;
  }

  /** Keeps what was reserved, up to the position `end`. */
  commit(end: number): void {
    this.#used = end;
  }

  /** Copies a part of another buffer and returns its position in `buffer`. */
  copy(source: Uint8Array, start: number, end: number): number {
    const at = this.reserve(end - start);
    copySlice(source, start, end, this.buffer, at);
    this.#used = at + end - start;
    return at;
  }

  /** Returns `length` bytes as a view of their own. */
  take(length: number): Uint8Array {
    // A large piece would leave much of a block unused.
    if (length > this.#blockBytes / 4) return new Uint8Array(length);
    const at = this.reserve(length);
    this.#used = at + length;
    return new Uint8Array(this.#block, at, length);
  }

  copyOf(source: Uint8Array): Uint8Array {
    const copy = this.take(source.length);
    copy.set(source);
    return copy;
  }
}
