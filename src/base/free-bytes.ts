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

/** A page of a large response: half a megabyte, and what one more step writes. */
const PAGE_BYTES = 1088 * 1024;
/** Freed pages that are kept: the system needs longer to map a new one than we need to fill it. */
const SPARE_PAGES_MAX = 8;
/** Undefined in a thread that only frees the pages of others. */
let sparePages: ArrayBuffer[] | undefined;

/** Memory for a page of a large response, with any contents. */
export function newPage(): Buffer {
  sparePages ??= [];
  return Buffer.from(sparePages.pop() ?? new ArrayBuffer(PAGE_BYTES));
}

/**
 * Frees memory at once. The garbage collector hardly notices memory outside its heap: hundreds of
 * megabytes could stay for a long time. The bytes, and others in the same buffer, must not be used
 * any more.
 */
export function freeBytes({ buffer }: ArrayBufferView): void {
  if (!(buffer instanceof ArrayBuffer) || buffer.byteLength < FREED_BYTES_MIN) return;
  const isPage = buffer.byteLength === PAGE_BYTES && !buffer.resizable;
  if (isPage && sparePages !== undefined && sparePages.length < SPARE_PAGES_MAX) {
    sparePages.push(buffer.transfer());
  } else buffer.transferToFixedLength(0);
}
