// SPDX-License-Identifier: Apache-2.0

/**
 * Bytes that the process holds for clients: responses that wait or are being built, and incomplete
 * requests. Threads that are given the same `memory` share the count.
 */
export class HeldBytes {
  readonly memory: SharedArrayBuffer;
  readonly #total: BigInt64Array;

  constructor(memory: SharedArrayBuffer = new SharedArrayBuffer(BigInt64Array.BYTES_PER_ELEMENT)) {
    this.memory = memory;
    this.#total = new BigInt64Array(memory);
  }

  get total(): number {
    return Number(Atomics.load(this.#total, 0));
  }

  /** Adds bytes unless the total would exceed the limit; false if it would. */
  reserve(bytes: number, bytesMax: number): boolean {
    // Adding first keeps two threads from both taking the last bytes.
    if (Number(Atomics.add(this.#total, 0, BigInt(bytes))) + bytes <= bytesMax) return true;
    this.add(-bytes);
    return false;
  }

  /** Negative for bytes that are released. */
  add(bytes: number): void {
    if (bytes !== 0) Atomics.add(this.#total, 0, BigInt(bytes));
  }
}
