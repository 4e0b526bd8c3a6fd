// SPDX-License-Identifier: Apache-2.0

/** Splits the `dev` of a file, in the layout that the C library gives it on Linux. */
export function deviceNumbers(device: bigint): [major: bigint, minor: bigint] {
  const major = ((device >> 8n) & 0xfffn) | ((device >> 32n) & ~0xfffn);
  return [major, (device & 0xffn) | ((device >> 12n) & ~0xffn)];
}
