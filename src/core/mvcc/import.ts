// SPDX-License-Identifier: Apache-2.0

import { ByteArena } from "../../base/byte-arena.ts";
import {
  isTombstone as isTombstoneKey,
  mainOf,
  type RowRevision,
  subOf,
} from "../../base/revision-key.ts";
import type { RowStore } from "../backend/index.ts";
import { KeyIndex } from "./key-index.ts";
import { KvView } from "./kv-view.ts";
import { PlainPair } from "./plain-pair.ts";
import { INLINE_BYTES_MAX, RowWriter } from "./row-writer.ts";
import { Rows } from "./rows.ts";

/** The destination of the rows: a backend, or a store that is being built. */
export interface ImportTarget extends RowStore {
  indexRevision: number;
}

/**
 * Imports rows of etcd's bucket `key`, for example of a snapshot, into an empty backend and builds
 * the index. Rows come in key order; the caller commits whenever the backend wants it. Open a
 * `MvccStore` on the backend only afterwards.
 */
export class KeyRowImporter {
  readonly #backend: ImportTarget;
  readonly #writer: RowWriter;
  readonly #plain = new PlainPair(INLINE_BYTES_MAX);

  constructor(backend: ImportTarget, keyPartBytes?: number) {
    this.#backend = backend;
    const arena = new ByteArena();
    const index = new KeyIndex(backend, new Rows(backend), arena, keyPartBytes);
    this.#writer = new RowWriter(backend, index);
  }

  /** Adds one row; `key` is the revision, `value` the encoded KeyValue. */
  add(key: Uint8Array, value: Uint8Array): void {
    const revision = {
      main: mainOf(key, 0),
      sub: subOf(key, 0),
      isTombstone: isTombstoneKey(0, key.length),
    };
    this.addPair(revision, value, 0, value.length);
  }

  /** Adds the row of a revision that was already read, with its pair in bytes [start, end). */
  addPair(
    { main, sub, isTombstone }: RowRevision,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): void {
    this.#backend.indexRevision = main;
    const plain = this.#plain;
    if (!isTombstone && plain.read(bytes, start, end)) {
      if (this.#writer.takeFirst(main, sub, plain, bytes, start, end)) return;
    }
    this.#writer.take(main, sub, isTombstone, new KvView(bytes, start, end));
  }
}
