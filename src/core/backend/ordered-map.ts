// SPDX-License-Identifier: Apache-2.0

import { partitionPoint } from "../../base/partition-point.ts";
/**
 * A sorted map from strings to values, for the small tables of the memory backend: an insertion moves
 * all later keys. Strings of one-byte characters compare like their bytes.
 */
export class OrderedMap<V> {
  readonly #keys: string[] = [];
  readonly #values = new Map<string, V>();

  get size(): number {
    return this.#keys.length;
  }

  get(key: string): V | undefined {
    return this.#values.get(key);
  }

  set(key: string, value: V): void {
    if (!this.#values.has(key)) this.#keys.splice(this.#lowerBound(key), 0, key);
    this.#values.set(key, value);
  }

  delete(key: string): boolean {
    if (!this.#values.delete(key)) return false;
    this.#keys.splice(this.#lowerBound(key), 1);
    return true;
  }

  /** The entries whose keys are not below `from`, in order. The map must not change meanwhile. */
  *entries(from = ""): Generator<[key: string, value: V]> {
    for (let at = this.#lowerBound(from); at < this.#keys.length; at++) {
      const key = this.#keys[at] as string;
      yield [key, this.#values.get(key) as V];
    }
  }

  lastKey(): string | undefined {
    return this.#keys.at(-1);
  }

  #lowerBound(key: string): number {
    return partitionPoint(this.#keys, (each) => each < key);
  }
}
