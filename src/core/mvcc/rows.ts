// SPDX-License-Identifier: Apache-2.0

import { REVISION_BYTES, TOMBSTONE_BYTES, writeRevision } from "../../base/revision-key.ts";
import { type Backend, CorruptionError, type RowStore, type RowVisitor } from "../backend/index.ts";
import { RevisionRef, readTrailer } from "./head.ts";

export function missingRow(main: number, sub: number): CorruptionError {
  return new CorruptionError(`revision ${main}_${sub} is missing`).inTable("key");
}

/** Scans the table `key`, and passes each row whose large value is corrupt to `skipped` instead. */
export function scanIntactRows(
  backend: Pick<Backend, "scan">,
  from: Uint8Array,
  to: Uint8Array | undefined,
  visit: RowVisitor,
  skipped: (key: Uint8Array, tail: Uint8Array | undefined) => void = () => {},
): void {
  for (let next = from; ;) {
    try {
      return backend.scan("key", next, to, visit);
    } catch (error) {
      if (!(error instanceof CorruptionError) || error.table !== "key" || !error.row) throw error;
      skipped(error.row.key, error.row.tail);
      next = Uint8Array.of(...error.row.key, 0);
    }
  }
}

/** Rows of the table `key`, by revision. A missing row that no compaction can have removed is corruption. */
export class Rows {
  readonly #backend: RowStore;
  readonly #compactRevision: () => number;
  readonly #plainKey = new Uint8Array(REVISION_BYTES);
  readonly #tombstoneKey = new Uint8Array(TOMBSTONE_BYTES);
  readonly #previous = new RevisionRef();
  readonly #jump = new RevisionRef();

  constructor(backend: RowStore, compactRevision = () => Number.POSITIVE_INFINITY) {
    this.#compactRevision = compactRevision;
    this.#backend = backend;
  }

  /** A row in the store's memory, valid until the next call; undefined if it was compacted. */
  lent(main: number, sub: number, tombstone = false): Uint8Array | undefined {
    return this.#row(main, sub, tombstone);
  }

  /**
   * The row that a key had at a revision, which a compaction up to there keeps. It is valid until the
   * next call.
   */
  lentAt(main: number, sub: number, revision: number): Uint8Array | undefined {
    const row = this.#row(main, sub, false);
    if (row === undefined && revision >= this.#compactRevision()) this.#reportMissing(main, sub);
    return row;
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
    const row = this.#backend.get("key", key);
    if (row === undefined && main > this.#compactRevision()) this.#reportMissing(main, sub);
    return row;
  }

  #reportMissing(main: number, sub: number): never {
    const corruption = missingRow(main, sub);
    this.#backend.reportFinding?.(corruption);
    throw corruption;
  }
}
