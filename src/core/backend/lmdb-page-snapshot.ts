// SPDX-License-Identifier: Apache-2.0
//
// A page snapshot is one state of a store, page by page as in its file, for a member that can use the
// pages as they are: writing them takes a quarter of the time that making a database and importing
// it takes. It consists of runs of consecutive pages, each behind the number of its first page and
// their count (4 bytes each, little-endian), and ends with a run of no pages. Free pages are left
// out.

import { IS_LITTLE_ENDIAN } from "../../base/byte-order.ts";
import { invariant } from "../../base/invariant.ts";
import type { PinnedView } from "./backend.ts";
import { LAYOUT, PAGE_BYTES } from "./lmdb.ts";
import { LmdbFile } from "./lmdb-file.ts";
import { FIRST_TREE_PAGE, LMDB_VERSION } from "./lmdb-format.ts";
import { metaPages } from "./lmdb-mark.ts";
import { newestMeta } from "./lmdb-meta.ts";
import { LmdbCorruptionError, type PageRun, type StoreBytes } from "./lmdb-page.ts";
import { runsOf } from "./lmdb-used-pages.ts";

/** A member that names the same form can use the page snapshot. */
export const PAGE_FORMAT = [
  `lmdb=${LMDB_VERSION}`,
  `layout=${LAYOUT}`,
  `page=${PAGE_BYTES}`,
  IS_LITTLE_ENDIAN ? "little-endian" : "big-endian",
].join(" ");

export const RUN_HEAD_BYTES = 8;
const METAS_BYTES = FIRST_TREE_PAGE * PAGE_BYTES;

/**
 * The newest state of a store's file as a page snapshot. Somebody must keep a view open until it is read.
 */
export class PageSnapshot {
  readonly sizeBytes: number;
  readonly #file: StoreBytes;
  readonly #store: LmdbFile;
  readonly #runs: Iterator<PageRun, undefined>;
  /** The next bytes that are not pages of the file, then what is left of the run in it. */
  #head: Uint8Array;
  #position = 0;
  #left = 0;

  constructor(file: StoreBytes) {
    this.#file = file;
    const first = firstBytes(file);
    const state = newestMeta(first);
    this.#store = new LmdbFile(file, state);
    const used = this.#store.usedPages();
    const metas = metaPages(first, state);
    this.#head = Buffer.concat([runHead({ first: 0, count: FIRST_TREE_PAGE }), metas]);
    this.#runs = withEnd(runsOf(used));
    let size = this.#head.length + RUN_HEAD_BYTES;
    for (const { count } of runsOf(used)) size += RUN_HEAD_BYTES + count * PAGE_BYTES;
    this.sizeBytes = size;
  }

  /** The rows of a small table. */
  readonly scan: PinnedView["scan"] = (table, _from, _to, visit) => {
    this.#store.each(table, (key, value) => visit(key, 0, key.length, value, 0, value.length));
  };

  /** Reads on: fills `target`, which is not longer than the rest. */
  read(target: Uint8Array): void {
    for (let filled = 0; filled < target.length; ) {
      if (this.#head.length > 0) {
        const part = this.#head.subarray(0, target.length - filled);
        target.set(part, filled);
        this.#head = this.#head.subarray(part.length);
        filled += part.length;
      } else if (this.#left > 0) {
        const part = target.subarray(filled, filled + this.#left);
        this.#readPages(part);
        filled += part.length;
      } else this.#beginRun();
    }
  }

  #readPages(part: Uint8Array): void {
    if (this.#file.readInto(part, this.#position) < part.length) {
      throw new LmdbCorruptionError(
        Math.floor(this.#position / PAGE_BYTES),
        "is beyond the end of the file",
      );
    }
    this.#position += part.length;
    this.#left -= part.length;
  }

  #beginRun(): void {
    const run = this.#runs.next().value;
    invariant(run !== undefined, "nobody reads beyond the end of a page snapshot");
    this.#head = runHead(run);
    this.#position = run.first * PAGE_BYTES;
    this.#left = run.count * PAGE_BYTES;
  }
}

function* withEnd(runs: Iterable<PageRun>): Generator<PageRun, undefined> {
  yield* runs;
  yield { first: 0, count: 0 };
  return undefined;
}

/**
 * The meta pages in memory: while they are looked at, the next commits overwrite them. Two equal
 * reads show that none was half written.
 */
function firstBytes(file: StoreBytes): StoreBytes {
  for (;;) {
    const bytes = Uint8Array.from(file.read(0, METAS_BYTES));
    if (Buffer.compare(bytes, file.read(0, METAS_BYTES)) !== 0) continue;
    return {
      read: (at, length) => bytes.subarray(at, at + length),
      readInto: () => 0,
      size: () => file.size(),
    };
  }
}

function runHead({ first, count }: PageRun): Uint8Array {
  const head = new Uint8Array(RUN_HEAD_BYTES);
  const view = new DataView(head.buffer);
  view.setUint32(0, first, true);
  view.setUint32(4, count, true);
  return head;
}
