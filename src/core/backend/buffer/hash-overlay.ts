// SPDX-License-Identifier: Apache-2.0

import { freeBytes } from "../../../base/free-bytes.ts";
import { NumberList } from "./number-list.ts";
import { BELOW_PRESENT, BELOW_UNKNOWN, type OperationLog } from "./operation-log.ts";
import { compareKey, NONE, type Overlay, type OverlayCursor } from "./overlay.ts";
import { SortedEntries } from "./sorted-entries.ts";

const SLOTS_MIN = 16;
const MOVED_PER_KEY = 32;

/**
 * An overlay for tables whose keys come in any order: a hash table over the keys in the log,
 * without a string per key, and a sorted view that adds new keys only for a scan or count. So a
 * stream of pure writes never pays for sorting.
 */
export class HashOverlay implements Overlay {
  readonly #log: OperationLog;
  readonly #unorderedMax: number;
  /** The latest operation of each key, in order of the keys' first appearance. */
  readonly #operations = new NumberList(Float64Array);
  readonly #hashes = new NumberList(Int32Array);
  /**
   * Open addressing: zero, or an index into the operations plus one. The bits above those of a slot's
   * number come from the hash, so that a search passes other keys without a cache miss for each.
   */
  #slots = new Int32Array(SLOTS_MIN);
  /** The slots before the table grew. Moving a million entries at once would take 100 ms. */
  #oldSlots: Int32Array | undefined;
  /** The entries below this number are only in the old slots. */
  #unmoved = 0;
  readonly #ordered: SortedEntries;
  #orderedCount = 0;
  /** By entry: what it adds to the count of the keys below, which is 1, 0 or -1. */
  readonly #countChanges = new NumberList(Int32Array);
  /** Whether a key has ever existed here but not below, or the other way round. */
  #changesCount = false;
  #belowIsKnown = true;

  /** Beyond `unorderedMax` unsorted keys, each further one sorts the oldest of them. */
  constructor(log: OperationLog, unorderedMax: number = Number.POSITIVE_INFINITY) {
    this.#log = log;
    this.#unorderedMax = unorderedMax;
    this.#ordered = new SortedEntries(log, this.#operations);
  }

  get size(): number {
    return this.#operations.length;
  }

  add(operation: number, below: number): void {
    const log = this.#log;
    const buffer = log.buffer(operation);
    const start = log.keyStart(operation);
    const end = log.valueStart(operation);
    const hash = keyHash(buffer, start, end);
    let entry = this.#entryOf(hash, buffer, start, end);
    let known = below;
    if (entry === NONE) {
      entry = this.#operations.length;
      this.#hashes.push(hash);
      this.#place(entry);
      this.#operations.push(operation);
      this.#countChanges.push(0);
      this.#growSome();
      if (this.#operations.length - this.#orderedCount > this.#unorderedMax) this.orderSome(1);
    } else {
      const previous = this.#operations.get(entry);
      known = log.below(previous);
      log.supersede(previous);
      this.#operations.set(entry, operation);
    }
    log.setBelow(operation, known);
    if (known === BELOW_UNKNOWN) this.#belowIsKnown = false;
    else this.#noteChange(entry, Number(log.isPut(operation)) - Number(known === BELOW_PRESENT));
  }

  find(key: Uint8Array): number {
    if (this.#operations.length === 0) return NONE;
    const entry = this.#entryOf(keyHash(key, 0, key.length), key, 0, key.length);
    return entry === NONE ? NONE : this.#operations.get(entry);
  }

  orderSome(keysMax: number): number {
    const end = Math.min(this.#orderedCount + keysMax, this.#operations.length);
    // V8 optimizes a long first loop while it runs, and would discard that code at any new work after it.
    const left = this.#operations.length - end;
    while (this.#orderedCount < end) this.#ordered.add(this.#orderedCount++);
    return left;
  }

  cursors(from: Uint8Array, to?: Uint8Array): OverlayCursor[] {
    if (this.size === 0) return [];
    this.orderSome(this.size);
    return [this.#ordered.cursor(from, to)];
  }

  countChange(from: Uint8Array, to: Uint8Array | undefined): number | undefined {
    if (!this.#belowIsKnown) return undefined;
    if (!this.#changesCount) return 0;
    this.orderSome(this.size);
    return this.#ordered.sum(from, to, this.#countChanges);
  }

  #noteChange(entry: number, change: number): void {
    this.#countChanges.set(entry, change);
    this.#changesCount ||= change !== 0;
  }

  #entryOf(hash: number, key: Uint8Array, start: number, end: number): number {
    const entry = this.#entryIn(this.#slots, hash, key, start, end);
    if (entry !== NONE || this.#oldSlots === undefined) return entry;
    return this.#entryIn(this.#oldSlots, hash, key, start, end);
  }

  #entryIn(slots: Int32Array, hash: number, key: Uint8Array, start: number, end: number): number {
    const mask = slots.length - 1;
    for (let slot = hash & mask; ; slot = (slot + 1) & mask) {
      const found = slots[slot] as number;
      if (found === 0) return NONE;
      if (((found ^ hash) & ~mask) !== 0) continue;
      const entry = (found & mask) - 1;
      if (compareKey(this.#log, this.#operations.get(entry), key, start, end) === 0) return entry;
    }
  }

  #place(entry: number): void {
    const slots = this.#slots;
    const mask = slots.length - 1;
    const hash = this.#hashes.get(entry);
    let slot = hash & mask;
    while (slots[slot] !== 0) slot = (slot + 1) & mask;
    slots[slot] = (hash & ~mask) | (entry + 1);
  }

  /** Each new key moves some entries, so that all are moved long before the table is full again. */
  #growSome(): void {
    if (this.size * 2 > this.#slots.length) {
      this.#oldSlots = this.#slots;
      this.#slots = new Int32Array(this.#slots.length * 2);
      this.#unmoved = this.size;
    }
    if (this.#oldSlots === undefined) return;
    const left = Math.max(this.#unmoved - MOVED_PER_KEY, 0);
    while (this.#unmoved > left) this.#place(--this.#unmoved);
    if (left > 0) return;
    freeBytes(this.#oldSlots);
    this.#oldSlots = undefined;
  }
}

/**
 * A 32-bit hash of bytes in a buffer: FNV-1a with a final mix. Every byte counts, since keys often
 * differ only in the middle.
 */
export function keyHash(buffer: Uint8Array, start: number, end: number): number {
  let hash = (0x811c9dc5 ^ (end - start)) | 0;
  for (let at = start; at < end; at++) hash = Math.imul(hash ^ (buffer[at] as number), 0x01000193);
  hash = Math.imul(hash ^ (hash >>> 15), 0x2c1b3c6d);
  return hash ^ (hash >>> 13);
}
