// SPDX-License-Identifier: Apache-2.0

import { META_KEY_NAMES } from "../../api/storage-schema.ts";
import { crc32c } from "../../base/crc32c.ts";
import type { PinnedView } from "./backend.ts";
import { isKeyedByName, rowsByName } from "./long-names.ts";
import { SliceTimer } from "./slice-timer.ts";
import { ETCD_TABLES, type EtcdTable, etcdValueEnd } from "./tables.ts";

/** Rows of `meta` that differ between members, or change without a write. */
const IGNORED_META: ReadonlySet<string> = new Set([
  META_KEY_NAMES.consistentIndex,
  META_KEY_NAMES.term,
  META_KEY_NAMES.storageVersion,
]);

/** A step ends after this many bytes, even with few rows. It takes a millisecond or two. */
export const HASHED_BYTES_PER_STEP = 2 * 1024 * 1024;

/**
 * The hash of everything that etcd stores: CRC-32C over the name of each bucket, then key and value
 * of each of its rows. Computed in steps over one committed state.
 */
export class WholeHash {
  readonly #view: PinnedView;
  readonly #timer: SliceTimer;
  #table = 0;
  #from: Uint8Array = new Uint8Array(0);
  #hash = 0;
  #isTableBegun = false;

  constructor(view: PinnedView, timer = new SliceTimer()) {
    this.#timer = timer;
    this.#view = view;
  }

  /**
   * Works on about `rowsMax` rows and `bytesMax` bytes; returns the hash and closes the view when done.
   */
  step(rowsMax: number, bytesMax = HASHED_BYTES_PER_STEP): number | undefined {
    const table = ETCD_TABLES[this.#table];
    if (table === undefined) {
      this.close();
      return this.#hash;
    }
    if (!this.#isTableBegun) this.#hash = crc32c(new TextEncoder().encode(table), this.#hash);
    this.#isTableBegun = true;
    if (this.#scan(table, rowsMax, bytesMax)) {
      this.#table++;
      this.#isTableBegun = false;
      this.#from = new Uint8Array(0);
    }
    return undefined;
  }

  close(): void {
    this.#view.close();
  }

  /** True at the table's end. */
  #scan(table: EtcdTable, rowsMax: number, bytesMax: number): boolean {
    if (isKeyedByName(table)) {
      for (const { key, value } of rowsByName(this.#view, table))
        this.#hash = crc32c(value, crc32c(key, this.#hash));
      return true;
    }
    let rows = 0;
    let bytes = 0;
    let ended = true;
    this.#timer.start();
    this.#view.scan(table, this.#from, undefined, (keys, keyStart, keyEnd, values, start, end) => {
      const key = keys.subarray(keyStart, keyEnd);
      if (rows === rowsMax || bytes >= bytesMax || this.#timer.isOver()) {
        this.#from = Uint8Array.prototype.slice.call(key);
        ended = false;
        return false;
      }
      rows++;
      bytes += end - start;
      if (table === "meta" && IGNORED_META.has(new TextDecoder().decode(key))) return true;
      const valueEnd = table === "key" ? etcdValueEnd(values, start, end) : end;
      this.#hash = crc32c(values, crc32c(key, this.#hash), start, valueEnd);
      return true;
    });
    return ended;
  }
}
