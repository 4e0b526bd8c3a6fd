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

/** The same, and frees the pieces; a single piece is not copied. */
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
  buffer.transferToFixedLength(0);
}
