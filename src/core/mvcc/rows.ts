// SPDX-License-Identifier: Apache-2.0

import type { RowStore } from "../backend/index.ts";
import { RevisionRef, readTrailer } from "./head.ts";
import { REVISION_BYTES, TOMBSTONE_BYTES, writeRevision } from "./revision.ts";

/** Rows of the table `key`, by revision. */
export class Rows {
  readonly #backend: RowStore;
  readonly #plainKey = new Uint8Array(REVISION_BYTES);
  readonly #tombstoneKey = new Uint8Array(TOMBSTONE_BYTES);
  readonly #previous = new RevisionRef();
  readonly #jump = new RevisionRef();

  constructor(backend: RowStore) {
    this.#backend = backend;
  }

  /** A row in the store's memory, valid until the next call; undefined if it was compacted. */
  lent(main: number, sub: number, tombstone = false): Uint8Array | undefined {
    return this.#row(main, sub, tombstone);
  }

  /**
   * Follows a key's history from `mark`, which is above `revision`, to the newest row at or below
   * `revision`. Sets `mark` to it, or clears `mark` if there is none.
   */
  walkBack(mark: RevisionRef, revision: number): void {
    while (mark.isSet && mark.main > revision) {
      const row = this.#row(mark.main, mark.sub, mark.tombstone);
      if (row === undefined) {
        mark.clear();
        return;
      }
      readTrailer(row, row.length, this.#previous, this.#jump);
      const far = this.#jump.isSet && this.#jump.main > revision;
      mark.copy(far ? this.#jump : this.#previous);
    }
  }

  #row(main: number, sub: number, tombstone: boolean): Uint8Array | undefined {
    const key = tombstone ? this.#tombstoneKey : this.#plainKey;
    writeRevision(key, main, sub, tombstone);
    return this.#backend.get("key", key);
  }
}
