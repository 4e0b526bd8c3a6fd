// SPDX-License-Identifier: Apache-2.0
//
// The checksums of a store's pages, in memory that all threads share (ADR 46).
//
// Only the writer thread changes them, and only for pages that no reader's state contains: a page
// keeps its checksum for as long as it keeps its bytes.

import { readFileSync } from "node:fs";
import { xxh64Low } from "../../../base/xxh64.ts";
import { corruptPage } from "../corruption.ts";
import { FIRST_TREE_PAGE, PAGE_BYTES, STATE_BYTES } from "./format.ts";
import type { StoreBytes } from "./tree-page.ts";

/** Address space is reserved for the checksums of a store of 1 TiB, or of the largest that can be mapped. */
const PAGES_MAX = Math.min(2 ** 28, Math.ceil(addressSpaceBytesMax() / PAGE_BYTES));
/** The memory grows by the checksums of 64 MiB. */
const GROWTH_PAGES = 16_384;
/** The state, then whether all its pages have checksums. */
const HEAD_BYTES = STATE_BYTES + 8;
/** A checksum, and how often the page was written. */
const ENTRY_BYTES = 8;
/** The checksum of a page that has none yet. */
const UNKNOWN = 0;

export class PageChecksums {
  readonly memory: SharedArrayBuffer;
  /** The newest state that has checksums, see `stateBytes`. It changes only during a transaction. */
  readonly state: Uint8Array;
  readonly #head: Uint8Array;
  /** A view that follows the growth of shared memory would make each access slow. */
  #words: Uint32Array;

  /** With `memory`, the checksums of another thread. */
  constructor(memory = newMemory()) {
    this.memory = memory;
    this.#head = new Uint8Array(memory, 0, HEAD_BYTES);
    this.state = this.#head.subarray(0, STATE_BYTES);
    this.#words = new Uint32Array(memory, HEAD_BYTES, 0);
  }

  /** False until all pages from before the first checksum have been read once. */
  get isComplete(): boolean {
    return this.#head[STATE_BYTES] === 1;
  }

  set isComplete(isComplete: boolean) {
    this.#head[STATE_BYTES] = isComplete ? 1 : 0;
  }

  /** 0 if the page has none. */
  checksumOf(page: number): number {
    return this.#wordsWith(page)[2 * page] ?? UNKNOWN;
  }

  /** Changes whenever the page is written; a copy of the page is valid until then. */
  versionOf(page: number): number {
    return this.#wordsWith(page)[2 * page + 1] ?? 0;
  }

  set(page: number, checksum: number): void {
    if (2 * page >= this.#wordsWith(page).length) {
      const pages = (Math.floor(page / GROWTH_PAGES) + 1) * GROWTH_PAGES;
      this.memory.grow(HEAD_BYTES + pages * ENTRY_BYTES);
    }
    const words = this.#wordsWith(page);
    words[2 * page] = checksum;
    words[2 * page + 1] = this.versionOf(page) + 1;
  }

  /** They include the page unless the memory does not. */
  #wordsWith(page: number): Uint32Array {
    if (2 * page < this.#words.length) return this.#words;
    const length = (this.memory.byteLength - HEAD_BYTES) / Uint32Array.BYTES_PER_ELEMENT;
    if (length > this.#words.length) this.#words = new Uint32Array(this.memory, HEAD_BYTES, length);
    return this.#words;
  }

  /** Computes the checksums of whole pages. */
  compute(first: number, pages: Uint8Array): void {
    for (let at = 0, page = first; at < pages.length; at += PAGE_BYTES, page++) {
      this.set(page, checksumAt(pages, at));
    }
  }

  /** Whether these bytes are the whole page, and have its checksum. */
  matches(page: number, bytes: Uint8Array): boolean {
    return bytes.length === PAGE_BYTES && checksumAt(bytes, 0) === this.checksumOf(page);
  }

  /** Throws a `CorruptionError` unless these whole pages have their checksums. */
  verify(first: number, pages: Uint8Array): void {
    for (let at = 0, page = first; at < pages.length; at += PAGE_BYTES, page++) {
      // Read first: a page has its checksum before the flag is set.
      const { isComplete } = this;
      const expected = this.checksumOf(page);
      // The meta pages change in place; `state` replaces them.
      if (page < FIRST_TREE_PAGE || (expected === UNKNOWN && !isComplete)) continue;
      if (checksumAt(pages, at) === expected) continue;
      throw corruptPage(page, "does not match its checksum");
    }
  }
}

function newMemory(): SharedArrayBuffer {
  return new SharedArrayBuffer(HEAD_BYTES, { maxByteLength: HEAD_BYTES + PAGES_MAX * ENTRY_BYTES });
}

function checksumAt(pages: Uint8Array, at: number): number {
  const page = pages.length === PAGE_BYTES ? pages : pages.subarray(at, at + PAGE_BYTES);
  return xxh64Low(page) || UNKNOWN + 1;
}

/** Computes the checksums of pages while they are written in order, however their bytes are cut. */
export class ChecksumStream {
  readonly checksums = new PageChecksums();
  /** A page that comes in parts. */
  readonly #page = new Uint8Array(PAGE_BYTES);

  /** `position` is the start of a page, or where the previous bytes ended. */
  take(bytes: Uint8Array, position: number): void {
    for (let at = 0; at < bytes.length;) {
      const offset = (position + at) % PAGE_BYTES;
      const part = bytes.subarray(at, at + PAGE_BYTES - offset);
      const page = Math.floor((position + at) / PAGE_BYTES);
      if (part.length === PAGE_BYTES) this.checksums.compute(page, part);
      else {
        this.#page.set(part, offset);
        if (offset + part.length === PAGE_BYTES) this.checksums.compute(page, this.#page);
      }
      at += part.length;
    }
  }

  /** All pages of this state were taken. */
  finish(state: Uint8Array): PageChecksums {
    this.checksums.state.set(state);
    this.checksums.isComplete = true;
    return this.checksums;
  }
}

/** The store's file, with every page verified each time it is read. Pages must be read whole. */
export function verifiedFile(file: StoreBytes, checksums: PageChecksums): StoreBytes {
  const verify = (bytes: Uint8Array, position: number, length: number): void => {
    // The caller reports a short read.
    if (length === bytes.length) checksums.verify(position / PAGE_BYTES, bytes);
  };
  return {
    size: () => file.size(),
    read: (position, length) => {
      const bytes = file.read(position, length);
      verify(bytes, position, length);
      return bytes;
    },
    readInto: (target, position) => {
      const length = file.readInto(target, position);
      verify(target, position, length);
      return length;
    },
  };
}

/** The limit that `ulimit -v` or `LimitAS=` has set; infinite without one, or outside Linux. */
function addressSpaceBytesMax(): number {
  try {
    const limits = readFileSync("/proc/self/limits", "latin1");
    return Number(/^Max address space +(\d+)/m.exec(limits)?.[1] ?? Number.POSITIVE_INFINITY);
  } catch {
    return Number.POSITIVE_INFINITY;
  }
}
