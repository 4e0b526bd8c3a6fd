// SPDX-License-Identifier: Apache-2.0
//
// A page snapshot is one state of a store, page by page as in its file, for a member that can use the
// pages as they are: writing them takes a quarter of the time that making a database and importing
// it takes. It consists of runs of consecutive pages, each behind the number of its first page and
// their count (4 bytes each, little-endian), and ends with a run of no pages. Free pages are left
// out.

import { IS_LITTLE_ENDIAN } from "../../../base/byte-order.ts";
import { invariant } from "../../../base/invariant.ts";
import type { SharedState } from "../backend.ts";
import { corruptPage } from "../corruption.ts";
import { LAYOUT } from "../lmdb/environment.ts";
import { PageChecksums, verifiedFile } from "./checksums.ts";
import { FIRST_TREE_PAGE, LMDB_VERSION, PAGE_BYTES } from "./format.ts";
import { descriptorBytes } from "./leaves.ts";
import { LmdbFile } from "./lmdb-file.ts";
import { metaPages } from "./mark.ts";
import { metaOfState } from "./meta.ts";
import type { PageRun, StoreBytes } from "./tree-page.ts";
import { runsOf } from "./used-pages.ts";

/**
 * A member that names the same form can use the page snapshot. Releases without checksums name
 * another, since they would send a corrupt index without noticing.
 */
export const PAGE_FORMAT = [
  `lmdb=${LMDB_VERSION}`,
  `layout=${LAYOUT}`,
  `page=${PAGE_BYTES}`,
  IS_LITTLE_ENDIAN ? "little-endian" : "big-endian",
  "verified",
].join(" ");

export const RUN_HEAD_BYTES = 8;
/** Pages are read and verified in chunks of this size. */
const CHUNK_BYTES = 64 * PAGE_BYTES;

/** A pinned state as a page snapshot. The view must stay open until it is read. */
export class PageSnapshot {
  readonly sizeBytes: number;
  readonly #file: StoreBytes;
  readonly #runs: Iterator<PageRun, undefined>;
  readonly #chunk = new Uint8Array(CHUNK_BYTES);
  /** The next bytes, then what is left of the run in the file. */
  #head: Uint8Array;
  #position = 0;
  #left = 0;

  constructor({ descriptor, path, checksums, state }: SharedState) {
    const meta = metaOfState(state);
    this.#file = verifiedFile(descriptorBytes(descriptor, path), new PageChecksums(checksums));
    const used = new LmdbFile(this.#file, meta).usedPages();
    const metas = metaPages(meta);
    this.#head = Buffer.concat([runHead({ first: 0, count: FIRST_TREE_PAGE }), metas]);
    this.#runs = withEnd(runsOf(used));
    let size = this.#head.length + RUN_HEAD_BYTES;
    for (const { count } of runsOf(used)) size += RUN_HEAD_BYTES + count * PAGE_BYTES;
    this.sizeBytes = size;
  }

  /** Reads on: fills `target`, which is not longer than the rest. */
  read(target: Uint8Array): void {
    for (let filled = 0; filled < target.length;) {
      if (this.#head.length > 0) {
        const part = this.#head.subarray(0, target.length - filled);
        target.set(part, filled);
        this.#head = this.#head.subarray(part.length);
        filled += part.length;
      } else if (this.#left > 0) this.#readPages();
      else this.#beginRun();
    }
  }

  #readPages(): void {
    const part = this.#chunk.subarray(0, this.#left);
    if (this.#file.readInto(part, this.#position) < part.length) {
      throw corruptPage(Math.floor(this.#position / PAGE_BYTES), "is beyond the end of the file");
    }
    this.#head = part;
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

function runHead({ first, count }: PageRun): Uint8Array {
  const head = new Uint8Array(RUN_HEAD_BYTES);
  const view = new DataView(head.buffer);
  view.setUint32(0, first, true);
  view.setUint32(4, count, true);
  return head;
}
