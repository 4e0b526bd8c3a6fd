// SPDX-License-Identifier: Apache-2.0
//
// Reads all pages of the store, in steps between transactions. The position is a key, so a pass
// reaches every page that is in use from its beginning to its end.
//
// Writers can add rows ahead of that position faster than a paced pass advances. So a pass ends each
// table at the last key that it had when the pass began, and skips the pages that were written since:
// they have just got their checksums, and the next pass verifies them.

import fs from "node:fs";
import { join } from "node:path";
import { errorCode } from "../../../base/system-error.ts";
import type { ScrubProgress } from "../backend.ts";
import {
  CorruptionError,
  corruptPage,
  FREE_LIST,
  inValue,
  TABLE_LIST,
  withTable,
} from "../corruption.ts";
import { SCRUB_STEP_MS, SCRUB_STEP_PAGES } from "../limits.ts";
import type { PageChecksums } from "./checksums.ts";
import { DATA_FILE, PAGE_BYTES } from "./format.ts";
import { LeafReader, unreadablePage } from "./leaves.ts";
import type { Tree } from "./meta.ts";
import { ALL_KEYS, type LmdbState } from "./state.ts";
import type { PageRun, PageSource } from "./tree-page.ts";

const CHUNK_BYTES = 64 * PAGE_BYTES;
/** V8 takes a resizable buffer from the system in whole pages, so it is aligned as O_DIRECT needs it. */
const aligned = (): Uint8Array =>
  new Uint8Array(new ArrayBuffer(CHUNK_BYTES, { maxByteLength: CHUNK_BYTES }), 0, CHUNK_BYTES);

let chunk: Uint8Array | undefined;

/** Reads consecutive pages, a chunk at a time. */
export function readRun(
  file: PageSource["file"],
  { first, count }: PageRun,
  use?: (first: number, pages: Uint8Array) => void,
): void {
  chunk ??= new Uint8Array(CHUNK_BYTES);
  for (let page = first; page < first + count; page += CHUNK_BYTES / PAGE_BYTES) {
    const pages = chunk.subarray(0, (first + count - page) * PAGE_BYTES);
    if (file.readInto(pages, page * PAGE_BYTES) < pages.length) {
      throw corruptPage(page, "is beyond the end of the file");
    }
    use?.(page, pages);
  }
}

interface Pass {
  /** The tables that are left, each with the key after its last one. */
  readonly ends: Map<string, Uint8Array | undefined>;
  /** The position in the first of them. */
  from: Uint8Array | undefined;
  /** By page, its version when the pass began. */
  readonly versions: Uint32Array;
}

export class PageScrub {
  readonly #cached: PageSource["file"];
  readonly #checksums: PageChecksums;
  readonly #file: PageSource["file"];
  readonly #reader: LeafReader;
  #pass: Pass | undefined;
  #pages = 0;
  #rewritten: number[] = [];
  #path = "";
  /** During a step: a descriptor that reads from the disk, since the page cache hides corruption there. */
  #direct: number | undefined;
  #canReadDirectly = fs.constants.O_DIRECT !== undefined;
  #aligned: Uint8Array | undefined;

  constructor(file: PageSource["file"], checksums: PageChecksums) {
    this.#cached = file;
    this.#checksums = checksums;
    this.#file = { size: () => file.size(), readInto: (target, at) => this.#read(target, at) };
    this.#reader = new LeafReader(this.#file, checksums, 0);
  }

  /** `directory` has the store's file. Throws a `CorruptionError`; the next step begins a new pass then. */
  step(directory: string, { meta, trees }: LmdbState): ScrubProgress {
    const all = new Map([[FREE_LIST, meta.free], [TABLE_LIST, meta.main], ...trees]);
    const endMs = performance.now() + SCRUB_STEP_MS;
    this.#pages = 0;
    this.#rewritten = [];
    this.#path = join(directory, DATA_FILE);
    // Missing checksums are computed from the cache: that is far quicker, and the next pass compares.
    if (this.#checksums.isComplete) this.#openDirectly();
    try {
      const pass = this.#pass ?? this.#begin(all, meta.pages);
      this.#pass = undefined;
      for (const name of pass.ends.keys()) {
        // The keys of the free list do not sort like their bytes, so it has no position.
        const mayEnd = (): boolean =>
          name !== FREE_LIST && (this.#pages >= SCRUB_STEP_PAGES || performance.now() >= endMs);
        if (!this.#walk(pass, name, all.get(name) as Tree, mayEnd)) {
          this.#pass = pass;
          return this.#progress(false);
        }
        pass.ends.delete(name);
        pass.from = undefined;
      }
      return this.#progress(true);
    } finally {
      if (this.#direct !== undefined) fs.closeSync(this.#direct);
      this.#direct = undefined;
    }
  }

  #begin(trees: ReadonlyMap<string, Tree>, pages: number): Pass {
    const ends: Pass["ends"] = new Map();
    for (const [name, tree] of trees) {
      ends.set(name, undefined);
      if (name === FREE_LIST) continue;
      try {
        this.#reader.walk(tree, { ...ALL_KEYS, isBackwards: true }, (leaf) => {
          ends.set(name, Uint8Array.of(...leaf.key(leaf.count - 1), 0));
          return false;
        });
      } catch (error) {
        throw withTable(error, name);
      }
    }
    const versions = new Uint32Array(pages).map((_, page) => this.#checksums.versionOf(page));
    return { ends, from: undefined, versions };
  }

  #progress(isDone: boolean): ScrubProgress {
    return { pages: this.#pages, isDone, rewritten: this.#rewritten };
  }

  /** False if the step has ended before the tree. */
  #walk(pass: Pass, name: string, tree: Tree, mayEnd: () => boolean): boolean {
    const isNew = (page: number): boolean =>
      this.#checksums.versionOf(page) !== pass.versions[page];
    // A new leaf may lead to an old value.
    const skipsLeaf = tree.hasOverflows ? undefined : isNew;
    const range = { from: pass.from, to: pass.ends.get(name), skipsLeaf };
    let hasAdvanced = false;
    try {
      return this.#reader.walk(tree, range, (leaf, first, end) => {
        if (tree.hasOverflows && isNew(leaf.number)) this.#pages--;
        for (let at = first; at < end; at++) {
          const run = leaf.overflow(at);
          if (hasAdvanced && (at === first || run !== undefined) && mayEnd()) {
            pass.from = leaf.key(at).slice();
            return false;
          }
          if (run !== undefined && !isNew(run.first)) inValue(() => readRun(this.#file, run));
          hasAdvanced = true;
        }
        return true;
      });
    } catch (error) {
      throw withTable(error, name);
    }
  }

  #read(target: Uint8Array, position: number): number {
    try {
      return this.#readVerified(target, position);
    } catch (error) {
      const page = error instanceof CorruptionError ? error.page : undefined;
      if (page === undefined || !this.#rewrite(page)) throw error;
      return this.#read(target, position);
    }
  }

  /**
   * Writes a corrupt page again, once, if the page cache has it intact. A stop would not help: the next
   * start would read the cache, and find nothing to repair.
   */
  #rewrite(page: number): boolean {
    if (this.#rewritten.includes(page)) return false;
    const bytes = new Uint8Array(PAGE_BYTES);
    this.#cached.readInto(bytes, page * PAGE_BYTES);
    if (!this.#checksums.matches(page, bytes)) return false;
    const descriptor = fs.openSync(this.#path, "r+");
    try {
      fs.writeSync(descriptor, bytes, 0, PAGE_BYTES, page * PAGE_BYTES);
      fs.fdatasyncSync(descriptor);
    } finally {
      fs.closeSync(descriptor);
    }
    this.#rewritten.push(page);
    return true;
  }

  #readVerified(target: Uint8Array, position: number): number {
    const length = this.#readDirectly(target, position) ?? this.#cached.readInto(target, position);
    if (length < target.length) return length;
    const checksums = this.#checksums;
    const first = position / PAGE_BYTES;
    checksums.verify(first, target);
    for (let at = 0, page = first; at < length; at += PAGE_BYTES, page++) {
      if (checksums.checksumOf(page) !== 0) continue;
      checksums.compute(page, target.subarray(at, at + PAGE_BYTES));
    }
    this.#pages += length / PAGE_BYTES;
    return length;
  }

  #openDirectly(): void {
    if (!this.#canReadDirectly) return;
    const flags = fs.constants.O_RDONLY | fs.constants.O_DIRECT;
    this.#direct = this.#unlessUnsupported(() => fs.openSync(this.#path, flags));
  }

  #readDirectly(target: Uint8Array, position: number): number | undefined {
    const descriptor = this.#direct;
    if (descriptor === undefined || !this.#canReadDirectly) return undefined;
    this.#aligned ??= aligned();
    const memory = this.#aligned;
    try {
      return this.#unlessUnsupported(() => {
        const length = fs.readSync(descriptor, memory, 0, target.length, position);
        target.set(memory.subarray(0, length));
        return length;
      });
    } catch (cause) {
      throw unreadablePage(this.#path, position, cause);
    }
  }

  #unlessUnsupported<T>(action: () => T): T | undefined {
    try {
      return action();
    } catch (error) {
      if (errorCode(error) !== "EINVAL") throw error;
      this.#canReadDirectly = false;
      return undefined;
    }
  }
}
