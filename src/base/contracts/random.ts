// SPDX-License-Identifier: Apache-2.0

export const RANDOM_BOUND_MAX = 2 ** 32;

/** Randomness, passed in so that a seed can replay a run. */
export interface Random {
  /** A whole number in [0, bound); `bound` is from 1 to `RANDOM_BOUND_MAX`. */
  intBelow(bound: number): number;
}

/** An ID of 64 bits, which is never 0. */
export function randomId(random: Random): bigint {
  const half = (): bigint => BigInt(random.intBelow(2 ** 32));
  return (half() << 32n) | half() | 1n;
}
