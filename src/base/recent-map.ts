// SPDX-License-Identifier: Apache-2.0

/**
 * Remembers at least the `size` keys that were set last, and at most twice as many. One `Map` as a
 * queue would become slow, because V8 steps over its deleted entries to find the oldest.
 */
export class RecentMap<T> {
  readonly #size: number;
  #newer = new Map<string, T>();
  #older = new Map<string, T>();

  constructor(size: number) {
    this.#size = size;
  }

  get(key: string): T | undefined {
    return this.#newer.get(key) ?? this.#older.get(key);
  }

  set(key: string, value: T): void {
    if (this.#newer.set(key, value).size < this.#size) return;
    this.#older = this.#newer;
    this.#newer = new Map();
  }

  delete(key: string): void {
    this.#newer.delete(key);
    this.#older.delete(key);
  }
}
