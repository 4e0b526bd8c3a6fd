// SPDX-License-Identifier: Apache-2.0

import { EMPTY_BYTES } from "../../base/bytes.ts";
import { invariant } from "../../base/invariant.ts";
import { entrySize } from "./codec.ts";
import { type Entry, EntryType } from "./types.ts";

const CAPACITY_INITIAL = 64;
/** Fills empty slots, so that dropped entries can be garbage-collected. */
const VACANT: Entry = { type: EntryType.normal, term: 0, index: 0, data: EMPTY_BYTES };

/**
 * A run of consecutive entries, addressed by their index, that grows at its end and is dropped from
 * its start. A ring: the cost of appending and dropping does not depend on the entries that stay.
 *
 * Invariant: `at(i).index === i` for every `i` in [first, end).
 */
export class EntryDeque {
  #slots: Entry[];
  #mask: number;
  #first: number;
  #end: number;
  #dataBytes = 0;

  /** An empty run whose first entry will have the index `first`. */
  constructor(first: number) {
    this.#slots = new Array<Entry>(CAPACITY_INITIAL).fill(VACANT);
    this.#mask = CAPACITY_INITIAL - 1;
    this.#first = first;
    this.#end = first;
  }

  /** The index of the first entry, or of the one to come when the run is empty. */
  get first(): number {
    return this.#first;
  }

  /** One past the index of the last entry. */
  get end(): number {
    return this.#end;
  }

  get length(): number {
    return this.#end - this.#first;
  }

  /** Bytes of data in all entries. */
  get dataBytes(): number {
    return this.#dataBytes;
  }

  /** The first index from which on the entries have at most this many bytes of data, or `indexMax`. */
  firstWithin(bytes: number, indexMax: number): number {
    let left = this.#dataBytes;
    let index = this.#first;
    while (left > bytes && index < indexMax) left -= this.at(index++).data.length;
    return index;
  }

  at(index: number): Entry {
    invariant(index >= this.#first && index < this.#end, "entry outside the run");
    return this.#slots[index & this.#mask] ?? VACANT;
  }

  /** Appends one entry; its index must be `end`. */
  push(entry: Entry): void {
    invariant(entry.index === this.#end, "a gap in a run of entries");
    if (this.#end - this.#first > this.#mask) this.#grow();
    this.#slots[this.#end & this.#mask] = entry;
    this.#end++;
    this.#dataBytes += entry.data.length;
  }

  #grow(): void {
    const capacity = this.#slots.length * 2;
    const next = new Array<Entry>(capacity).fill(VACANT);
    for (let i = this.#first; i < this.#end; i++) next[i & (capacity - 1)] = this.at(i);
    this.#slots = next;
    this.#mask = capacity - 1;
  }

  /** Drops the entries below `index`, which may be `end` at most. */
  dropBelow(index: number): void {
    invariant(index <= this.#end, "dropping more entries than there are");
    for (; this.#first < index; this.#first++) this.#vacate(this.#first);
  }

  #vacate(index: number): void {
    const slot = index & this.#mask;
    this.#dataBytes -= this.#slots[slot]?.data.length ?? 0;
    this.#slots[slot] = VACANT;
  }

  /** Drops the entries from `index` on, which must lie in [first, end]. */
  truncateFrom(index: number): void {
    invariant(index >= this.#first && index <= this.#end, "truncation outside the run");
    while (this.#end > index) {
      this.#end--;
      this.#vacate(this.#end);
    }
  }

  /** Drops everything; the next entry will have the index `first`. */
  reset(first: number): void {
    this.truncateFrom(this.#first);
    this.#first = first;
    this.#end = first;
  }

  /** A copy of the entries in [low, high) as an array. */
  slice(low: number, high: number): Entry[] {
    invariant(low >= this.#first && high <= this.#end && low <= high, "slice outside the run");
    const start = low & this.#mask;
    const stop = start + (high - low);
    if (stop <= this.#slots.length) return this.#slots.slice(start, stop);
    const head = this.#slots.slice(start);
    for (let i = 0; i < stop - this.#slots.length; i++) head.push(this.#slots[i] ?? VACANT);
    return head;
  }

  /** The entries in [low, high), cut so that their encoded sizes stay within `maxBytes`. */
  sliceWithin(low: number, high: number, maxBytes: number): Entry[] {
    if (maxBytes === Number.POSITIVE_INFINITY) return this.slice(low, high);
    let size = 0;
    let end = low;
    while (end < high) {
      size += entrySize(this.at(end));
      // One entry is returned whatever its size, or a large one would never get through.
      if (size > maxBytes && end > low) break;
      end++;
    }
    return this.slice(low, end);
  }
}
