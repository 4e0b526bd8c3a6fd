// SPDX-License-Identifier: Apache-2.0
//
// Reads of a store that this thread has not opened with LMDB.

import type { DiskFile } from "../../../base/contracts/disk.ts";
import { type Backend, BackendError, type PinnedView, type SharedState } from "../backend.ts";
import type { BaseStore } from "../base-store.ts";
import { BorrowedValue, lendingRows } from "../borrowed-rows.ts";
import { BufferedBackend } from "../buffer/index.ts";
import { CACHED_PAGES } from "../limits.ts";
import { PageChecksums, verifiedFile } from "../pages/checksums.ts";
import { descriptorBytes, LeafReader } from "../pages/leaves.ts";
import { type Meta, metaOfState } from "../pages/meta.ts";
import { LmdbState } from "../pages/state.ts";
import { storedState } from "../pages/stored-state.ts";
import type { StoreBytes } from "../pages/tree-page.ts";
import { TABLE_NUMBERS } from "../tables.ts";

export type CommittedView = Pick<PinnedView, "scan"> & Pick<Backend, "get">;

/** A state that another thread has pinned. Rows of the index tables may be older than the others. */
export function sharedView({
  descriptor,
  path,
  checksums,
  state,
}: SharedState): CommittedView & Pick<Backend, "lastKey"> {
  const file = descriptorBytes(descriptor, path);
  const rows = verifiedState(file, new PageChecksums(checksums), metaOfState(state));
  const borrowed = new BorrowedValue();
  return {
    get: (table, key) => borrowed.replace(rows.get(TABLE_NUMBERS[table], key)),
    lastKey: (table) => lastKeyOf(rows, TABLE_NUMBERS[table]),
    scan: (table, from, to, visit) =>
      void rows.scan(TABLE_NUMBERS[table], from, to, lendingRows(visit)),
  };
}

/** A stopped store, valid while the file is open. Writes stay in memory, and commits fail. */
export function readOnlyBackend(file: DiskFile): Backend {
  const { meta, checksums = new PageChecksums() } = storedState(file);
  const state = verifiedState(file, checksums, meta);
  const refuse = (): never => {
    throw new BackendError(`${file.path} is open only for reading`);
  };
  const base: BaseStore = {
    get: (table, key) => state.get(table, key),
    scan: (table, from, to, visit) => state.scan(table, from, to, visit),
    count: (table, from, to) => state.count(table, { from, to }, Number.POSITIVE_INFINITY).count,
    rows: (table) => state.tree(table).rows,
    lastKey: (table) => lastKeyOf(state, table),
    write: refuse,
    writeIndex: refuse,
    pin: refuse,
    compact: refuse,
    sizeBytes: () => state.sizeBytes,
    sizeInUseBytes: () => state.sizeInUseBytes,
    // No quota applies to a stopped store, so an estimate is enough.
    dataBytes: () => state.sizeInUseBytes,
    close: async () => {},
    discard: async () => {},
  };
  return new BufferedBackend(base);
}

function lastKeyOf(state: LmdbState, table: number): Uint8Array | undefined {
  return state.count(table, { from: undefined, to: undefined, isBackwards: true }, 0).next;
}

function verifiedState(file: StoreBytes, checksums: PageChecksums, meta: Meta): LmdbState {
  return new LmdbState(
    new LeafReader(verifiedFile(file, checksums), checksums, CACHED_PAGES),
    meta,
  );
}
