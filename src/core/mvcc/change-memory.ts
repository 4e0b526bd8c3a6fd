// SPDX-License-Identifier: Apache-2.0
//
// The memory that the changes of one entry need until it is committed, as measured.

const BYTES_PER_DELETE = 340;
const KEY_COPIES = 7;
const VALUE_COPIES = 3;

/** `keyBytes`: of all keys together. */
export function bytesForDeletes(keys: number, keyBytes: number): number {
  return keys * BYTES_PER_DELETE + KEY_COPIES * keyBytes;
}

export function bytesForValues(valueBytes: number): number {
  return VALUE_COPIES * valueBytes;
}
