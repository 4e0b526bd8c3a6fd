// SPDX-License-Identifier: Apache-2.0

/**
 * Pieces of memory in blocks that are never reused: cheaper than one allocation each. A piece keeps
 * its whole block alive, so large blocks are for bytes with similar lifetimes.
 */
export class ByteArena {
  readonly #blockBytes: number;
  #block = new ArrayBuffer(0);
  #used = 0;

  constructor(blockBytes = 64 * 1024) {
    this.#blockBytes = blockBytes;
  }

  take(length: number): Uint8Array {
    // A large piece would leave much of a block unused.
    if (length > this.#blockBytes / 4) return new Uint8Array(length);
    if (this.#used + length > this.#block.byteLength) {
      this.#block = new ArrayBuffer(this.#blockBytes);
      this.#used = 0;
    }
    this.#used += length;
    return new Uint8Array(this.#block, this.#used - length, length);
  }

  copyOf(source: Uint8Array): Uint8Array {
    const copy = this.take(source.length);
    copy.set(source);
    return copy;
  }
}
