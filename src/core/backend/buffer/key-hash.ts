// SPDX-License-Identifier: Apache-2.0

/**
 * A 32-bit hash of bytes in a buffer: FNV-1a with a final mix. Every byte counts, since keys often
 * differ only in the middle.
 */
export function keyHash(buffer: Uint8Array, start: number, end: number): number {
  let hash = (0x811c9dc5 ^ (end - start)) | 0;
  for (let at = start; at < end; at++) hash = Math.imul(hash ^ (buffer[at] as number), 0x01000193);
  hash = Math.imul(hash ^ (hash >>> 15), 0x2c1b3c6d);
  return hash ^ (hash >>> 13);
}
