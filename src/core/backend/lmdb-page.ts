// SPDX-License-Identifier: Apache-2.0
//
// Pages of the live store's file, as bytes. LMDB maps its file and trusts every number in it; here
// every number is checked first, so that a damaged file can be read.

import type { DiskFile } from "../../base/contracts/disk.ts";
import {
  FIRST_TREE_PAGE,
  LMDB_HEADER_BYTES as HEADER_BYTES,
  KIND_BRANCH,
  KIND_LEAF,
  KIND_MASK,
  KIND_OVERFLOW,
  NODE_HEADER_BYTES as NODE_BYTES,
  NODE_FLAGS,
  NODE_IS_TABLE,
  NODE_KEY_SIZE,
  NODE_OVERFLOW,
  NODE_OVERFLOW_BYTES,
  PAGE_KIND,
  PAGE_LOWER,
  PAGE_RUN,
  PAGE_UPPER,
} from "./lmdb-format.ts";

/** A page that LMDB cannot have written. */
export class LmdbCorruptionError extends Error {
  override readonly name = "LmdbCorruptionError";
  readonly page: number;
  readonly problem: string;

  constructor(page: number, problem: string) {
    super(`page ${page}: ${problem}`);
    this.page = page;
    this.problem = problem;
  }
}

/** The part of the file that is read here. */
export type StoreBytes = Pick<DiskFile, "read" | "readInto" | "size">;

/** The context for reading pages. */
export interface PageSource {
  readonly file: StoreBytes;
  readonly pageBytes: number;
  /** Pages in use, now or earlier; later ones do not exist. */
  readonly pages: number;
  readonly isLittle: boolean;
}

/** A page of a tree with all nodes inside it. */
export class TreePage {
  readonly number: number;
  readonly isLeaf: boolean;
  readonly count: number;
  readonly bytes: Uint8Array;
  readonly #view: DataView;
  readonly #source: PageSource;

  constructor(source: PageSource, number: number) {
    const { pageBytes, isLittle } = source;
    const bytes = readPages(source, number, 1);
    this.number = number;
    this.bytes = bytes;
    this.#source = source;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    const kind = this.#view.getUint16(PAGE_KIND, isLittle) & KIND_MASK;
    if (kind !== KIND_LEAF && kind !== KIND_BRANCH)
      throw new LmdbCorruptionError(number, "is not a tree page");
    this.isLeaf = kind === KIND_LEAF;
    const lower = this.#view.getUint16(PAGE_LOWER, isLittle);
    const upper = this.#view.getUint16(PAGE_UPPER, isLittle);
    if (lower % 2 !== 0 || lower > upper || upper > pageBytes - HEADER_BYTES) {
      throw new LmdbCorruptionError(number, `has invalid free space, from ${lower} to ${upper}`);
    }
    this.count = lower / 2;
    if (this.count === 0 && !this.isLeaf)
      throw new LmdbCorruptionError(number, "refers to no page");
    for (let at = 0; at < this.count; at++) this.#checkNode(at, upper + HEADER_BYTES);
  }

  #checkNode(at: number, lowest: number): void {
    const start = this.#nodeStart(at);
    const end = this.#source.pageBytes;
    const isInside = start >= lowest && start + NODE_BYTES <= end;
    if (!isInside || this.#valueStart(start) > end || this.#inlineEnd(start) > end) {
      throw new LmdbCorruptionError(this.number, `node ${at} extends beyond the page`);
    }
    if (!this.isLeaf) return;
    const flags = this.#half(start + NODE_FLAGS);
    if ((flags & ~(NODE_OVERFLOW | NODE_IS_TABLE)) === 0) return;
    throw new LmdbCorruptionError(this.number, `node ${at} has an unknown type`);
  }

  #nodeStart(at: number): number {
    return HEADER_BYTES + this.#view.getUint16(HEADER_BYTES + 2 * at, this.#source.isLittle);
  }

  #half(at: number): number {
    return this.#view.getUint16(at, this.#source.isLittle);
  }

  #valueStart(start: number): number {
    return start + NODE_BYTES + this.#half(start + NODE_KEY_SIZE);
  }

  #inlineEnd(start: number): number {
    const valueStart = this.#valueStart(start);
    if (!this.isLeaf) return valueStart;
    return valueStart + (this.#isApart(start) ? NODE_OVERFLOW_BYTES : this.#size(start));
  }

  #size(start: number): number {
    return this.#view.getUint32(start, this.#source.isLittle);
  }

  #isApart(start: number): boolean {
    return (this.#half(start + NODE_FLAGS) & NODE_OVERFLOW) !== 0;
  }

  key(at: number): Uint8Array {
    const start = this.#nodeStart(at);
    return this.bytes.subarray(start + NODE_BYTES, this.#valueStart(start));
  }

  /** Whether the node describes a table. */
  isTable(at: number): boolean {
    return (this.#half(this.#nodeStart(at) + NODE_FLAGS) & NODE_IS_TABLE) !== 0;
  }

  /** Number of the page below a branch's node. */
  child(at: number): number {
    const start = this.#nodeStart(at);
    return this.#size(start) + this.#half(start + NODE_FLAGS) * 2 ** 32;
  }

  /** The overflow pages with a leaf's value; undefined if the value is in the page itself. */
  overflow(at: number): { readonly first: number; readonly count: number } | undefined {
    const start = this.#nodeStart(at);
    if (!this.#isApart(start)) return undefined;
    const { isLittle, pageBytes } = this.#source;
    const first = Number(this.#view.getBigUint64(this.#valueStart(start), isLittle));
    return { first, count: Math.ceil((HEADER_BYTES + this.#size(start)) / pageBytes) };
  }

  value(at: number): Uint8Array {
    const start = this.#nodeStart(at);
    const size = this.#size(start);
    const apart = this.overflow(at);
    if (apart === undefined) {
      const valueStart = this.#valueStart(start);
      return this.bytes.subarray(valueStart, valueStart + size);
    }
    const bytes = readPages(this.#source, apart.first, apart.count);
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    const { isLittle } = this.#source;
    const kind = view.getUint16(PAGE_KIND, isLittle) & KIND_MASK;
    if (kind !== KIND_OVERFLOW || view.getUint32(PAGE_RUN, isLittle) < apart.count) {
      throw new LmdbCorruptionError(apart.first, "does not have the expected value");
    }
    return bytes.subarray(HEADER_BYTES, HEADER_BYTES + size);
  }
}

/** Reads consecutive pages, the first of which has its own number in its header. */
function readPages(source: PageSource, first: number, count: number): Uint8Array {
  const { file, pageBytes, pages, isLittle } = source;
  if (first < FIRST_TREE_PAGE || first + count > pages) {
    throw new LmdbCorruptionError(first, `is referred to, but the store has ${pages} pages`);
  }
  const bytes = file.read(first * pageBytes, count * pageBytes);
  if (bytes.length < count * pageBytes)
    throw new LmdbCorruptionError(first, "is beyond the end of the file");
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  if (view.getBigUint64(0, isLittle) !== BigInt(first)) {
    throw new LmdbCorruptionError(first, "has the wrong page number");
  }
  return bytes;
}
