// SPDX-License-Identifier: Apache-2.0

import { HashOverlay } from "./hash-overlay.ts";
import { NumberList } from "./number-list.ts";
import type { OperationLog } from "./operation-log.ts";
import { compareKey, NONE, type Overlay, type OverlayCursor } from "./overlay.ts";

/**
 * An overlay for a table that mostly grows at its end, like the revisions: a sorted list of
 * operations. Operations out of order, and every delete, go to a hash overlay that has precedence.
 */
export class AppendOverlay implements Overlay {
  readonly #log: OperationLog;
  readonly #appended = new NumberList(Float64Array);
  readonly #patches: HashOverlay;

  constructor(log: OperationLog) {
    this.#log = log;
    this.#patches = new HashOverlay(log);
  }

  get size(): number {
    return this.#appended.length + this.#patches.size;
  }

  add(operation: number, below: number): void {
    const log = this.#log;
    const { length } = this.#appended;
    const isAbove = length === 0 || this.#isBefore(this.#appended.get(length - 1), operation);
    if (isAbove && this.#patches.size === 0 && log.isPut(operation)) {
      log.setBelow(operation, below);
      this.#appended.push(operation);
      return;
    }
    const key = log.buffer(operation).subarray(log.keyStart(operation), log.valueStart(operation));
    if (isAbove && log.isPut(operation) && this.#patches.find(key) === NONE) {
      log.setBelow(operation, below);
      this.#appended.push(operation);
      return;
    }
    const at = this.#search(key);
    const appended = this.#matches(at, key) ? this.#appended.get(at) : NONE;
    this.#patches.add(operation, appended === NONE ? below : log.below(appended));
  }

  find(key: Uint8Array): number {
    const patch = this.#patches.find(key);
    if (patch !== NONE) return patch;
    const at = this.#search(key);
    return this.#matches(at, key) ? this.#appended.get(at) : NONE;
  }

  orderSome(keysMax: number): number {
    return this.#patches.orderSome(keysMax);
  }

  cursors(from: Uint8Array, to?: Uint8Array): OverlayCursor[] {
    const at = this.#search(from);
    const patches = this.#patches.cursors(from, to);
    if (at === this.#appended.length) return patches;
    const end = to === undefined ? this.#appended.length : this.#search(to);
    return [...patches, new AppendCursor(this.#appended, at, end)];
  }

  countChange(): number | undefined {
    return this.size === 0 ? 0 : undefined;
  }

  #matches(at: number, key: Uint8Array): boolean {
    return at < this.#appended.length && this.#compare(at, key) === 0;
  }

  /** The first appended operation whose key is not below `key`. */
  #search(key: Uint8Array): number {
    let low = 0;
    let high = this.#appended.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.#compare(middle, key) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #isBefore(a: number, b: number): boolean {
    const log = this.#log;
    return compareKey(log, a, log.buffer(b), log.keyStart(b), log.valueStart(b)) < 0;
  }

  #compare(at: number, key: Uint8Array): number {
    return compareKey(this.#log, this.#appended.get(at), key, 0, key.length);
  }
}

class AppendCursor implements OverlayCursor {
  operation = NONE;
  readonly #appended: NumberList;
  readonly #end: number;
  #next: number;

  constructor(appended: NumberList, at: number, end: number) {
    this.#appended = appended;
    this.#end = end;
    this.#next = at;
    this.advance();
  }

  advance(): void {
    this.operation = this.#next < this.#end ? this.#appended.get(this.#next++) : NONE;
  }
}
