// SPDX-License-Identifier: Apache-2.0

/** Concurrent calls of one thread. Only the part of the table that they use is resident. */
const CALLS_MAX = 16 * 1024 * 1024;
const ENTRY_BYTES = Uint32Array.BYTES_PER_ELEMENT;
const GROWTH_BYTES = 4096;

/**
 * For each stream of a client thread, by its call's number: the response bytes that the main thread has
 * written and the client has not accepted. Both threads change it in place, so it never lags.
 */
export class UnsentBytes {
  readonly memory: SharedArrayBuffer;
  readonly #counts: Uint32Array;

  constructor(
    memory: SharedArrayBuffer = new SharedArrayBuffer(0, {
      maxByteLength: CALLS_MAX * ENTRY_BYTES,
    }),
  ) {
    this.memory = memory;
    this.#counts = new Uint32Array(memory);
  }

  /** Called by the client thread, before it announces the stream. */
  open(id: number): void {
    if (id >= this.#counts.length) this.memory.grow(id * ENTRY_BYTES + GROWTH_BYTES);
    Atomics.store(this.#counts, id, 0);
  }

  of(id: number): number {
    return Atomics.load(this.#counts, id);
  }

  /** Returns the new count. */
  add(id: number, bytes: number): number {
    return Atomics.add(this.#counts, id, bytes) + bytes;
  }
}
