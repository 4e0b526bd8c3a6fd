// SPDX-License-Identifier: Apache-2.0

/**
 * A 32-bit hash of bytes in a buffer. Every byte counts, since keys often differ only in the middle. It takes
 * four at a time, because each multiplication has to wait for the one before.
 */
export function keyHash(buffer: Uint8Array, start: number, end: number): number {
  let hash = (0x811c9dc5 ^ (end - start)) | 0;
  let at = start;
  for (; at + 4 <= end; at += 4) {
    const low = (buffer[at] as number) | ((buffer[at + 1] as number) << 8);
    const high = (buffer[at + 2] as number) | ((buffer[at + 3] as number) << 8);
    hash = Math.imul(hash ^ low ^ (high << 16), 0x9e3779b1);
    hash ^= hash >>> 15;
  }
  for (; at < end; at++) hash = Math.imul(hash ^ (buffer[at] as number), 0x01000193);
  hash = Math.imul(hash ^ (hash >>> 15), 0x2c1b3c6d);
  return hash ^ (hash >>> 13);
}
