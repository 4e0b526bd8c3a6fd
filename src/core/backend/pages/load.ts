// SPDX-License-Identifier: Apache-2.0

import { dirname } from "node:path";
import { IS_LITTLE_ENDIAN as IS_LITTLE } from "../../../base/byte-order.ts";
import type { Disk, DiskFile } from "../../../base/contracts/disk.ts";
import { invariant } from "../../../base/invariant.ts";
import { BackendError } from "../backend.ts";
import type { Table } from "../tables.ts";
import { ChecksumWriter } from "./checksum-file.ts";
import { ChecksumStream } from "./checksums.ts";
import {
  LMDB_HEADER_BYTES as HEADER_BYTES,
  KIND_LEAF,
  KIND_MASK,
  LMDB_TABLE_BYTES,
  META_LAST_PAGE,
  NO_PAGE,
  NODE_FLAGS,
  NODE_HEADER_BYTES,
  NODE_IS_TABLE,
  NODE_KEY_SIZE,
  PAGE_KIND,
  PAGE_LOWER,
  TABLE_BRANCHES,
  TABLE_DEPTH,
  TABLE_LEAVES,
  TABLE_OVERFLOWS,
  TABLE_ROOT,
  TABLE_ROWS,
} from "./format.ts";
import { noteState } from "./mark.ts";
import { hasCorruptMeta, metaCopies, metaOfState, newestMeta } from "./meta.ts";
import { LmdbPages, LmdbTree, type TreeSummary } from "./tree-writer.ts";

/**
 * Fills empty tables of a store that nothing has open, by writing their trees directly into its
 * file: rows come in key order and each page is written once. A million rows of 300 bytes take 0.6
 * s of CPU and 1.1 s in total; transactions that append take 2.3 s and 5.1 s.
 *
 * The store is unusable until `finish`: this is for stores that are built aside.
 */
export class LmdbLoad {
  readonly #disk: Disk;
  readonly #file: DiskFile;
  readonly #pages: LmdbPages;
  readonly #metaPlaces: readonly number[];
  readonly #catalogue: Uint8Array;
  readonly #cataloguePlace: number;
  readonly #stream = new ChecksumStream();
  readonly #trees = new Map<Table, LmdbTree>();

  /** `file`: the store's `data.mdb`, opened for reading and writing. */
  constructor(disk: Disk, file: DiskFile) {
    this.#disk = disk;
    this.#file = file;
    if (hasCorruptMeta(file)) throw new BackendError(`${file.path} is not a store of etcdx`);
    const { pageBytes, transaction, main, state } = newestMeta(file);
    this.#metaPlaces = metaCopies(file).flatMap((meta) =>
      meta?.transaction === transaction ? meta.offset : [],
    );
    this.#cataloguePlace = pageBytes * (main.root ?? 0);
    this.#catalogue = Uint8Array.from(file.read(this.#cataloguePlace, pageBytes));
    const kind = viewOf(this.#catalogue).getUint16(PAGE_KIND, IS_LITTLE) & KIND_MASK;
    invariant(kind === KIND_LEAF, "the list of tables is one page");
    const firstPage = metaOfState(state).pages;
    this.#stream.take(file.read(0, firstPage * pageBytes), 0);
    const sink = { write: (bytes: Uint8Array, at: number) => this.#write(bytes, at) };
    this.#pages = new LmdbPages(sink, { pageBytes, firstPage, transaction });
  }

  #write(pages: Uint8Array, position: number): void {
    this.#file.write(pages, position);
    this.#stream.take(pages, position);
  }

  /** The tree of an empty table. Several may be filled at the same time. */
  tree(table: Table): LmdbTree {
    let tree = this.#trees.get(table);
    if (tree === undefined) {
      const isEmpty = this.#tableOf(table).getBigUint64(TABLE_ROOT, IS_LITTLE) === NO_PAGE;
      invariant(isEmpty, () => `table ${table} is empty before it is loaded`);
      tree = new LmdbTree(this.#pages);
      this.#trees.set(table, tree);
    }
    return tree;
  }

  /** Writes the remaining pages and all checksums, durably. */
  finish(): void {
    for (const [table, tree] of this.#trees) {
      const summary = tree.finish();
      if (summary !== undefined) writeSummary(this.#tableOf(table), summary);
    }
    this.#pages.flush();
    this.#write(this.#catalogue, this.#cataloguePlace);
    const lastPage = new Uint8Array(BigUint64Array.of(BigInt(this.#pages.nextPage - 1)).buffer);
    for (const place of this.#metaPlaces) this.#file.write(lastPage, place + META_LAST_PAGE);
    const loaded = newestMeta(this.#file);
    // The other meta would lead to the empty store.
    noteState(this.#file, loaded);
    this.#file.datasyncNow();
    const writer = new ChecksumWriter(
      this.#disk,
      dirname(this.#file.path),
      this.#stream.finish(loaded.state),
    );
    writer.rewrite();
    writer.close();
  }

  /** The entry of a table in the list of tables. */
  #tableOf(table: Table): DataView {
    const bytes = this.#catalogue;
    const view = viewOf(bytes);
    const name = new TextEncoder().encode(`${table}\0`);
    const count = view.getUint16(PAGE_LOWER, IS_LITTLE) / 2;
    for (let at = 0; at < count; at++) {
      const node = HEADER_BYTES + view.getUint16(HEADER_BYTES + 2 * at, IS_LITTLE);
      const keyStart = node + NODE_HEADER_BYTES;
      const valueStart = keyStart + view.getUint16(node + NODE_KEY_SIZE, IS_LITTLE);
      const isTable = (view.getUint16(node + NODE_FLAGS, IS_LITTLE) & NODE_IS_TABLE) !== 0;
      const isNamed = Buffer.compare(bytes.subarray(keyStart, valueStart), name) === 0;
      if (isTable && isNamed) return new DataView(bytes.buffer, valueStart, LMDB_TABLE_BYTES);
    }
    throw new BackendError(`${this.#file.path} has no table ${table}`);
  }
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

function writeSummary(table: DataView, summary: TreeSummary): void {
  const { depth, branchPages, leafPages, overflowPages, rows, root } = summary;
  table.setUint16(TABLE_DEPTH, depth, IS_LITTLE);
  table.setBigUint64(TABLE_BRANCHES, BigInt(branchPages), IS_LITTLE);
  table.setBigUint64(TABLE_LEAVES, BigInt(leafPages), IS_LITTLE);
  table.setBigUint64(TABLE_OVERFLOWS, BigInt(overflowPages), IS_LITTLE);
  table.setBigUint64(TABLE_ROWS, BigInt(rows), IS_LITTLE);
  table.setBigUint64(TABLE_ROOT, BigInt(root), IS_LITTLE);
}
