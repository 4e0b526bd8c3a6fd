// SPDX-License-Identifier: Apache-2.0

/** Smaller memory is left to the garbage collector, and may be shared by Node's buffers. */
const FREED_BYTES_MIN = 256 * 1024;

/**
 * New memory that `freeBytes` can free if it is large. Resizable buffers are mapped separately;
 * other large ones come from the allocator's heap, which keeps hundreds of megabytes, free or not,
 * below any small allocation that is still in use.
 */
export function newBytes(length: number): Buffer {
  if (length < FREED_BYTES_MIN) return Buffer.allocUnsafe(length);
  return Buffer.from(new ArrayBuffer(length, { maxByteLength: length }));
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
