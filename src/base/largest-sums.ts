// SPDX-License-Identifier: Apache-2.0

/** Sums by name, for finding the largest in bounded memory: beyond `namesMax`, the smaller half is forgotten. */
export class LargestSums {
  readonly #namesMax: number;
  #sums = new Map<string, number>();

  constructor(namesMax: number) {
    this.#namesMax = namesMax;
  }

  add(name: string, amount: number): void {
    this.#sums.set(name, (this.#sums.get(name) ?? 0) + amount);
    if (this.#sums.size > this.#namesMax) this.#sums = new Map(this.largest(this.#namesMax / 2));
  }

  /** In descending order. */
  largest(count: number): [name: string, sum: number][] {
    return [...this.#sums].sort(([, a], [, b]) => b - a).slice(0, count);
  }
}
