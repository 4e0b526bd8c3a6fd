// SPDX-License-Identifier: Apache-2.0

import { bytesIn } from "./bytes.ts";

/** Smaller memory is left to the garbage collector, and may be shared by Node's buffers. */
export const FREED_BYTES_MIN: number = 256 * 1024;

/**
 * New memory that `freeBytes` can free if it is large. Resizable buffers are mapped separately;
 * other large ones come from the allocator's heap, which keeps hundreds of megabytes, free or not,
 * below any small allocation that is still in use.
 */
export function newBytes(length: number): Buffer {
  if (length < FREED_BYTES_MIN) return Buffer.allocUnsafe(length);
  return bufferView(new ArrayBuffer(length, { maxByteLength: length }), 0, length);
}

/**
 * `Buffer.from` for memory that may come from `newBytes`. There, it and `subarray` give each result a
 * new hidden class in V8, and code that has seen five is several times slower for all buffers.
 */
export function bufferView(memory: ArrayBufferLike, offset: number, length: number): Buffer {
  const isResizable = memory instanceof ArrayBuffer && memory.resizable;
  if (!isResizable) return Buffer.from(memory, offset, length);
  return Object.setPrototypeOf(new Uint8Array(memory, offset, length), Buffer.prototype);
}

/** A copy of these pieces in `newBytes`. */
export function joinBytes(pieces: readonly Uint8Array[]): Buffer {
  const joined = newBytes(bytesIn(pieces));
  let at = 0;
  for (const piece of pieces) {
    joined.set(piece, at);
    at += piece.length;
  }
  return joined;
}

/** Joins the pieces and frees them; a single piece is not copied. */
export function takeJoined(pieces: readonly Uint8Array[]): Uint8Array {
  if (pieces.length === 1) return pieces[0] as Uint8Array;
  const joined = joinBytes(pieces);
  for (const piece of pieces) freeBytes(piece);
  return joined;
}

/**
 * Frees memory at once. The garbage collector hardly notices memory outside its heap: hundreds of
 * megabytes could stay for a long time. The bytes, and others in the same buffer, must not be used
 * any more.
 */
export function freeBytes({ buffer }: ArrayBufferView): void {
  if (!(buffer instanceof ArrayBuffer) || buffer.byteLength < FREED_BYTES_MIN) return;
  const loan = loans.get(buffer);
  if (loan === undefined) buffer.transferToFixedLength(0);
  else loan.end();
}

/**
 * Call this before memory is transferred to another thread. Its pool stops reusing memory: what
 * leaves the thread does not return, and would escape the pool's limit.
 */
export function beforeTransfer(memory: ArrayBuffer): void {
  loans.get(memory)?.pool.close();
}

const loans = new WeakMap<ArrayBuffer, { readonly pool: BytesPool; end(): void }>();

interface Slot {
  memory?: WeakRef<ArrayBuffer>;
  isFree?: boolean;
}

/**
 * `newBytes` of one large size that are used again after `freeBytes`, since new memory costs a page
 * fault per 4 KiB. Invariants:
 *
 * - Freed memory moves to a new `ArrayBuffer`, so old views are empty and never show the next user's bytes.
 * - At most `buffersMax` buffers, lent or free, can be resident beyond what their user has written.
 * - The pool holds them weakly: a full garbage collection releases the free ones.
 */
export class BytesPool {
  readonly #length: number;
  readonly #slots: Slot[];

  constructor(length: number, buffersMax: number) {
    this.#length = length;
    this.#slots = Array.from({ length: buffersMax }, () => ({}));
  }

  /** The content is arbitrary. */
  take(): Buffer {
    let vacant: Slot | undefined;
    for (const slot of this.#slots) {
      const memory = slot.memory?.deref();
      if (memory === undefined) vacant = slot;
      else if (slot.isFree) return this.#lend(slot, memory);
    }
    const bytes = newBytes(this.#length);
    return vacant === undefined ? bytes : this.#lend(vacant, bytes.buffer as ArrayBuffer);
  }

  /** From now on `take` returns new memory. */
  close(): void {
    this.#slots.length = 0;
  }

  #lend(slot: Slot, memory: ArrayBuffer): Buffer {
    slot.memory = new WeakRef(memory);
    slot.isFree = false;
    const end = (): void => {
      // `transfer` would copy a resizable buffer.
      slot.memory = new WeakRef(structuredClone(memory, { transfer: [memory] }));
      slot.isFree = true;
    };
    loans.set(memory, { pool: this, end });
    return bufferView(memory, 0, this.#length);
  }
}
