// SPDX-License-Identifier: Apache-2.0

import { compareSlices } from "../../base/binary-string.ts";
import { EMPTY_BYTES } from "../../base/bytes.ts";
import { BoltError } from "./errors.ts";
import {
  ELEMENT_BUCKET,
  ELEMENT_BYTES,
  FIRST_DATA_PAGE,
  HEADER_BYTES,
  KEY_BYTES_MAX,
  PAGE_BRANCH,
  PAGE_LEAF,
  readUint64,
  viewOf,
} from "./format.ts";
import type { ByteSource, Meta } from "./meta.ts";

/** Read size when pages are read in order. */
const READ_AHEAD_BYTES = 256 * 1024;
/** Pages further on than this do not count as read in order. */
const SCAN_GAP_PAGES = 16;
/** The largest page with its overflow pages: a value in bbolt may have 2 GiB, in etcd 1.5 MiB. */
const RUN_BYTES_MAX = 512 * 1024 * 1024;

/**
 * One page of a tree in memory, checked and parsed: the positions of its keys and values within
 * `bytes`. A frame has one buffer, which the next page overwrites. It holds the page or, when pages
 * are read in order, up to `READ_AHEAD_BYTES` from the page on.
 */
export class PageFrame {
  readonly #source: ByteSource;
  readonly #meta: Meta;
  bytes: Uint8Array = EMPTY_BYTES;
  #view = viewOf(EMPTY_BYTES);
  /** The part of the file that `bytes` holds, as file positions. */
  #from = 0;
  #to = 0;
  #aheadBytes = 0;
  /** The page; 0 for an inline page in a bucket's value. */
  id = 0;
  isLeaf = true;
  count = 0;
  /** The pages that it occupies. */
  pages = 0;
  /** The current element of a walk. */
  index = 0;
  /** Per element: start of the key, end of the key and start of the value, end of the value. */
  keyStarts = new Uint32Array(256);
  keyEnds = new Uint32Array(256);
  valueEnds = new Uint32Array(256);
  #base = 0;
  /** Whether the page `id` of the tree is the one parsed here. */
  #isLoaded = false;

  constructor(source: ByteSource, meta: Meta) {
    this.#source = source;
    this.#meta = meta;
  }

  /**
   * Loads a page of a tree. Throws a `BoltError` if it is invalid. Repeated seeks pass the same
   * branches, which are parsed only once.
   */
  load(id: number): void {
    if (this.#isLoaded && this.id === id) return;
    this.#isLoaded = false;
    this.#take(id);
    const base = this.#base;
    const end = base + this.pages * this.#meta.pageBytes;
    const problem = this.#decode(base, end);
    if (problem !== undefined) throw this.error(problem);
    this.#isLoaded = true;
  }

  /** Loads the inline page in a bucket's value, which is copied. `owner`: the page it is in. */
  loadInline(value: Uint8Array, owner: number): void {
    this.#isLoaded = false;
    this.bytes = Uint8Array.prototype.slice.call(value);
    this.#view = viewOf(this.bytes);
    this.#from = 0;
    this.#to = 0;
    this.id = owner;
    this.pages = 0;
    const problem =
      value.length < HEADER_BYTES ? "is truncated" : this.#decode(0, this.bytes.length);
    if (problem !== undefined) throw this.error(`an inline bucket in it ${problem}`);
    if (!this.isLeaf) throw this.error("an inline bucket in it is not a leaf page");
  }

  error(problem: string): BoltError {
    return new BoltError(this.#source.path, this.id, problem);
  }

  isBucket(index: number): boolean {
    const at = this.#base + HEADER_BYTES + index * ELEMENT_BYTES;
    return this.isLeaf && this.#view.getUint32(at, true) === ELEMENT_BUCKET;
  }

  /** The child page of element `index` in a branch. */
  child(index: number): number {
    return readUint64(this.#view, this.#base + HEADER_BYTES + index * ELEMENT_BYTES + 8);
  }

  /** Compares key `index` with another key. */
  compareKey(index: number, other: Uint8Array, start: number, end: number): number {
    const keyStart = this.keyStarts[index] as number;
    const keyEnd = this.keyEnds[index] as number;
    return compareSlices(this.bytes, keyStart, keyEnd, other, start, end);
  }

  /** The first element whose key is not below `key`; `count` if all are. */
  lowerBound(key: Uint8Array): number {
    let low = 0;
    let high = this.count;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.compareKey(middle, key, 0, key.length) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Reads the page and its overflow pages into the buffer. */
  #take(id: number): void {
    const { pageBytes, highWater } = this.#meta;
    const before = this.id + Math.max(this.pages, 1);
    const isNext = this.pages > 0 && id >= before && id - before < SCAN_GAP_PAGES;
    this.id = id;
    if (!(id >= FIRST_DATA_PAGE && id < highWater)) {
      this.pages = 0;
      throw this.error(`is not one of the ${highWater} pages of the database`);
    }
    const position = id * pageBytes;
    this.#aheadBytes = isNext ? Math.min(2 * this.#aheadBytes, READ_AHEAD_BYTES) : pageBytes;
    if (!this.#holds(position, pageBytes)) this.#read(position, this.#aheadBytes);
    const at = position - this.#from;
    if (readUint64(this.#view, at) !== id) throw this.error("has the wrong page number");
    this.pages = this.#view.getUint32(at + 12, true) + 1;
    const runBytes = this.pages * pageBytes;
    if (id + this.pages > highWater || runBytes > RUN_BYTES_MAX) {
      throw this.error(`spans ${this.pages} pages, beyond the end of the database`);
    }
    if (!this.#holds(position, runBytes)) this.#read(position, runBytes);
    this.#base = position - this.#from;
  }

  #holds(position: number, length: number): boolean {
    return position >= this.#from && position + length <= this.#to;
  }

  #read(position: number, wanted: number): void {
    const { pageBytes, highWater } = this.#meta;
    const length = Math.max(pageBytes, Math.min(wanted, highWater * pageBytes - position));
    const isTooLarge = this.bytes.length > READ_AHEAD_BYTES && length <= READ_AHEAD_BYTES;
    if (this.bytes.length < length || isTooLarge) {
      this.bytes = new Uint8Array(length);
      this.#view = viewOf(this.bytes);
    }
    const target = length === this.bytes.length ? this.bytes : this.bytes.subarray(0, length);
    this.#to = 0;
    const count = this.#source.readInto(target, position);
    if (count < length) throw this.error("is truncated: the file shrank while it was read");
    this.#from = position;
    this.#to = position + length;
  }

  /** Parses the page in [base, end) of the buffer; returns what is wrong with it. */
  #decode(base: number, end: number): string | undefined {
    this.#base = base;
    this.index = 0;
    const kind = this.#view.getUint16(base + 8, true);
    if (kind !== PAGE_LEAF && kind !== PAGE_BRANCH) {
      return `has flags 0x${kind.toString(16)}, neither those of a branch nor a leaf page`;
    }
    this.isLeaf = kind === PAGE_LEAF;
    this.count = this.#view.getUint16(base + 10, true);
    if (this.count === 0 && !this.isLeaf) return "is a branch page without children";
    const dataStart = base + HEADER_BYTES + this.count * ELEMENT_BYTES;
    if (dataStart > end) return `has ${this.count} elements, more than fit in it`;
    if (this.keyStarts.length < this.count) this.#grow();
    return this.isLeaf ? this.#decodeLeaf(dataStart, end) : this.#decodeBranch(dataStart, end);
  }

  #grow(): void {
    const room = Math.max(this.count, 2 * this.keyStarts.length);
    this.keyStarts = new Uint32Array(room);
    this.keyEnds = new Uint32Array(room);
    this.valueEnds = new Uint32Array(room);
  }

  #decodeLeaf(dataStart: number, end: number): string | undefined {
    const view = this.#view;
    let at = this.#base + HEADER_BYTES;
    for (let index = 0; index < this.count; index++, at += ELEMENT_BYTES) {
      const start = at + view.getUint32(at + 4, true);
      const keyBytes = view.getUint32(at + 8, true);
      const valueEnd = start + keyBytes + view.getUint32(at + 12, true);
      if (view.getUint32(at, true) > ELEMENT_BUCKET) return `element ${index} has unknown flags`;
      if (valueEnd > end) return `element ${index} extends beyond the page`;
      const problem = this.#keep(index, start, start + keyBytes, dataStart);
      if (problem !== undefined) return problem;
      this.valueEnds[index] = valueEnd;
    }
    return undefined;
  }

  #decodeBranch(dataStart: number, end: number): string | undefined {
    const view = this.#view;
    let at = this.#base + HEADER_BYTES;
    for (let index = 0; index < this.count; index++, at += ELEMENT_BYTES) {
      const start = at + view.getUint32(at, true);
      const keyEnd = start + view.getUint32(at + 4, true);
      if (keyEnd > end) return `element ${index} extends beyond the page`;
      const problem = this.#keep(index, start, keyEnd, dataStart);
      if (problem !== undefined) return problem;
    }
    return undefined;
  }

  #keep(index: number, start: number, end: number, dataStart: number): string | undefined {
    if (start < dataStart) return `element ${index} extends beyond the page`;
    const length = end - start;
    if (length === 0 || length > KEY_BYTES_MAX)
      return `element ${index} has an invalid key length of ${length} bytes`;
    this.keyStarts[index] = start;
    this.keyEnds[index] = end;
    if (index > 0 && this.compareKey(index - 1, this.bytes, start, end) >= 0) {
      return `the keys of elements ${index - 1} and ${index} are not in ascending order`;
    }
    return undefined;
  }
}
