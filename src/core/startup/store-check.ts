// SPDX-License-Identifier: Apache-2.0

/** Reading a store of this size adds little to a start. */
const SMALL_STORE_BYTES_MAX = 16 << 20;
/** Most crashes have other causes, and the check of a large store takes seconds. */
const UNCHECKED_CRASHES_MAX = 2;

/** Whether a start reads the whole store, because corruption may have crashed the runs before it. */
export function needsWholeCheck(crashesInARow: number, storeBytes: number): boolean {
  return crashesInARow > (storeBytes <= SMALL_STORE_BYTES_MAX ? 0 : UNCHECKED_CRASHES_MAX);
}
