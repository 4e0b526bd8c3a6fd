// SPDX-License-Identifier: Apache-2.0
// Two processes of one build differ for as long as they run: in what the compiler has optimized, in
// the layout of their memory and files. Rounds of one start share that difference, so an interval
// from rounds would be too narrow. Each start of new servers therefore gives one sample.

/** With two samples, an interval would be nine times as wide as their standard deviation. */
export const SAMPLES_MIN = 3;
/** The 97.5th percentile of Student's t, by degrees of freedom, where the formula is inexact. */
const T_QUANTILES: Readonly<Record<number, number>> = { 2: 4.303, 3: 3.182, 4: 2.776, 5: 2.571 };

/** A ratio with its 95 % confidence interval. */
export interface Estimate {
  readonly ratio: number;
  readonly low: number;
  readonly high: number;
}

export function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}

export function mean(values: readonly number[]): number {
  return sum(values) / values.length;
}

export function geometricMean(values: readonly number[]): number {
  return Math.exp(mean(values.map(Math.log)));
}

/** NaN if a value is, since that has no place in the order. */
export function median(values: readonly number[]): number {
  if (values.some(Number.isNaN)) return Number.NaN;
  const sorted = values.toSorted((a, b) => a - b);
  const middle = (sorted.length - 1) / 2;
  return ((sorted[Math.floor(middle)] ?? Number.NaN) + (sorted[Math.ceil(middle)] ?? 0)) / 2;
}

/** By nearest rank; NaN without values. */
export function p99(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.ceil(values.length * 0.99) - 1] ?? Number.NaN;
}

/**
 * The geometric mean of independent ratios, with Student's interval of their logarithms. Undefined
 * if there are too few, or if one is zero, infinite or NaN.
 */
export function estimate(ratios: readonly number[]): Estimate | undefined {
  const logs = ratios.map(Math.log);
  if (logs.length < SAMPLES_MIN || !logs.every(Number.isFinite)) return undefined;
  const [centre, degrees] = [mean(logs), logs.length - 1];
  const variance = sum(logs.map((log) => (log - centre) ** 2)) / degrees;
  const quantile = T_QUANTILES[degrees] ?? 1.96 + 2.4 / degrees + 3 / degrees ** 2;
  const margin = quantile * Math.sqrt(variance / logs.length);
  const [low, high] = [Math.exp(centre - margin), Math.exp(centre + margin)];
  return { ratio: Math.exp(centre), low, high };
}

export function isLevel({ low, high }: Estimate): boolean {
  return low <= 1 && high >= 1;
}

/**
 * The order of the servers in one turn. In as many turns as there are servers, each has every
 * position once. The next as many turns are reversed, so that each also has another predecessor.
 */
export function balancedOrder<T>(servers: readonly T[], turn: number): T[] {
  const first = turn % servers.length;
  const rotated = [...servers.slice(first), ...servers.slice(0, first)];
  return Math.floor(turn / servers.length) % 2 === 0 ? rotated : rotated.reverse();
}
