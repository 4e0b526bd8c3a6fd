// SPDX-License-Identifier: Apache-2.0

const INT32_MAX = 0x7fff_ffff;

/**
 * The number with these upper and lower 32 bits, which is not exact above 2^53. V8 stores any product
 * with 2^32 as a floating-point number, also 0, and then allocates each field that such a number has
 * reached. So a small result is computed without one.
 */
export function fromHalves(high: number, low: number): number {
  return high === 0 && low <= INT32_MAX ? low | 0 : high * 2 ** 32 + low;
}
