// SPDX-License-Identifier: Apache-2.0

/**
 * Linux caches a large write as one unit, and adds all of it to a process's `write_bytes` whenever a later
 * write changes a part. So zeros that small records will replace are written in blocks of this size.
 */
export const ZERO_BLOCK_BYTES = 8192;

const ZEROS = new Uint8Array(ZERO_BLOCK_BYTES);

/** Writes zeros from `position` to `end`. */
export function writeZeros(
  file: { write(bytes: Uint8Array, position: number): void },
  position: number,
  end: number,
): void {
  for (let at = position; at < end; at += ZEROS.length) file.write(ZEROS.subarray(0, end - at), at);
}
