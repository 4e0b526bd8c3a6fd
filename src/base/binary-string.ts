// SPDX-License-Identifier: Apache-2.0
//
// Byte strings as JavaScript strings with one character per byte: cheap keys of maps, with the
// order of the bytes.

import { bufferView } from "./free-bytes.ts";

export function binaryString(bytes: Uint8Array, start = 0, end: number = bytes.length): string {
  const buffer =
    bytes instanceof Buffer ? bytes : bufferView(bytes.buffer, bytes.byteOffset, bytes.length);
  return buffer.toString("latin1", start, end);
}

export function bytesOf(text: string): Uint8Array {
  return Buffer.from(text, "latin1");
}

/** Compares two parts of buffers as unsigned bytes. */
export function compareSlices(
  a: Uint8Array,
  aStart: number,
  aEnd: number,
  b: Uint8Array,
  bStart: number,
  bEnd: number,
): number {
  const length = Math.min(aEnd - aStart, bEnd - bStart);
  for (let at = 0; at < length; at++) {
    const difference = (a[aStart + at] as number) - (b[bStart + at] as number);
    if (difference !== 0) return difference;
  }
  return aEnd - aStart - (bEnd - bStart);
}
