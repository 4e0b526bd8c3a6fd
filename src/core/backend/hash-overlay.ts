// SPDX-License-Identifier: Apache-2.0

import { freeBytes } from "../../base/free-bytes.ts";
import { keyHash } from "./key-hash.ts";
import { NumberList } from "./number-list.ts";
import { BELOW_PRESENT, BELOW_UNKNOWN, type OperationLog } from "./operation-log.ts";
import { compareKey, NONE, type Overlay, type OverlayCursor } from "./overlay.ts";
import { SortedEntries } from "./sorted-entries.ts";

const SLOTS_MIN = 16;
/** The bit of a hash that marks its key as one of the changed ones. */
const CHANGED = 1 << 31;

/**
 * An overlay for tables whose keys come in any order: a hash table over the keys in the log,
 * without a string per key, and sorted views that add new keys only for a scan or count. So a
 * stream of pure writes never pays for sorting.
 */
export class HashOverlay implements Overlay {
  readonly #log: OperationLog;
  readonly #unorderedMax: number;
  /** The latest operation of each key, in order of the keys' first appearance. */
  readonly #operations = new NumberList(Float64Array);
  readonly #hashes = new NumberList(Int32Array);
  /** Open addressing: an index into the operations plus one, or zero. */
  #slots = new Int32Array(SLOTS_MIN);
  readonly #ordered: SortedEntries;
  #orderedCount = 0;
  /** Keys that at some time existed here but not below, or the other way round. */
  readonly #changed = new NumberList(Int32Array);
  readonly #changedOrder: SortedEntries;
  #changedOrderCount = 0;
  #belowIsKnown = true;

  /** Beyond `unorderedMax` unsorted keys, each further one sorts the oldest of them. */
  constructor(log: OperationLog, unorderedMax: number = Number.POSITIVE_INFINITY) {
    this.#log = log;
    this.#unorderedMax = unorderedMax;
    this.#ordered = new SortedEntries(log, this.#operations);
    this.#changedOrder = new SortedEntries(log, this.#operations);
  }

  get size(): number {
    return this.#operations.length;
  }

  add(operation: number, below: number): void {
    const log = this.#log;
    const buffer = log.buffer(operation);
    const start = log.keyStart(operation);
    const end = log.valueStart(operation);
    const hash = keyHash(buffer, start, end) & ~CHANGED;
    const slot = this.#slotOf(hash, buffer, start, end);
    let entry = (this.#slots[slot] as number) - 1;
    let known = below;
    if (entry === NONE) {
      entry = this.#operations.length;
      this.#slots[slot] = entry + 1;
      this.#hashes.push(hash);
      this.#operations.push(operation);
      if (this.#operations.length * 2 > this.#slots.length) this.#grow();
      if (this.#operations.length - this.#orderedCount > this.#unorderedMax) this.orderSome(1);
    } else {
      const previous = this.#operations.get(entry);
      known = log.below(previous);
      log.supersede(previous);
      this.#operations.set(entry, operation);
    }
    log.setBelow(operation, known);
    if (known === BELOW_UNKNOWN) this.#belowIsKnown = false;
    else if ((known === BELOW_PRESENT) !== log.isPut(operation)) this.#markChanged(entry);
  }

  find(key: Uint8Array): number {
    if (this.#operations.length === 0) return NONE;
    const hash = keyHash(key, 0, key.length) & ~CHANGED;
    const entry = (this.#slots[this.#slotOf(hash, key, 0, key.length)] as number) - 1;
    return entry === NONE ? NONE : this.#operations.get(entry);
  }

  orderSome(keysMax: number): number {
    const end = Math.min(this.#orderedCount + keysMax, this.#operations.length);
    while (this.#orderedCount < end) this.#ordered.add(this.#orderedCount++);
    return this.#operations.length - this.#orderedCount;
  }

  cursors(from: Uint8Array): OverlayCursor[] {
    if (this.size === 0) return [];
    this.orderSome(this.size);
    return [this.#ordered.cursor(from)];
  }

  countChange(from: Uint8Array, to: Uint8Array | undefined): number | undefined {
    if (!this.#belowIsKnown) return undefined;
    const changed = this.#changed;
    if (changed.length === 0) return 0;
    while (this.#changedOrderCount < changed.length) {
      this.#changedOrder.add(changed.get(this.#changedOrderCount++));
    }
    const log = this.#log;
    let change = 0;
    const cursor = this.#changedOrder.cursor(from);
    for (; cursor.operation !== NONE; cursor.advance()) {
      const { operation } = cursor;
      if (to !== undefined && compareKey(log, operation, to, 0, to.length) >= 0) break;
      const isThere = log.isPut(operation);
      const wasThere = log.below(operation) === BELOW_PRESENT;
      if (isThere !== wasThere) change += isThere ? 1 : -1;
    }
    return change;
  }

  #markChanged(entry: number): void {
    const hash = this.#hashes.get(entry);
    if ((hash & CHANGED) !== 0) return;
    this.#hashes.set(entry, hash | CHANGED);
    this.#changed.push(entry);
  }

  /** The slot of a key: the one that holds it, or the free one for it. */
  #slotOf(hash: number, key: Uint8Array, start: number, end: number): number {
    const slots = this.#slots;
    const mask = slots.length - 1;
    for (let slot = hash & mask; ; slot = (slot + 1) & mask) {
      const entry = (slots[slot] as number) - 1;
      if (entry === NONE) return slot;
      if ((this.#hashes.get(entry) & ~CHANGED) !== hash) continue;
      if (compareKey(this.#log, this.#operations.get(entry), key, start, end) === 0) return slot;
    }
  }

  #grow(): void {
    const slots = new Int32Array(this.#slots.length * 2);
    const mask = slots.length - 1;
    freeBytes(this.#slots);
    for (let entry = 0; entry < this.#hashes.length; entry++) {
      let slot = this.#hashes.get(entry) & mask;
      while (slots[slot] !== 0) slot = (slot + 1) & mask;
      slots[slot] = entry + 1;
    }
    this.#slots = slots;
  }
}
