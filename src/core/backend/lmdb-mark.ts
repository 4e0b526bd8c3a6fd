// SPDX-License-Identifier: Apache-2.0
//
// Repairs a store that LMDB has never synced, see lmdb-meta.ts.

import { IS_LITTLE_ENDIAN as IS_LITTLE } from "../../base/byte-order.ts";
import type { Disk, DiskFile } from "../../base/contracts/disk.ts";
import { LmdbFile } from "./lmdb-file.ts";
import {
  FIRST_TREE_PAGE,
  META_BYTES,
  META_FLAGS,
  META_MAP_BYTES,
  META_NOT_FLUSHED,
  META_TRANSACTION,
} from "./lmdb-format.ts";
import { type Meta, unmarkedStates } from "./lmdb-meta.ts";
import { LmdbCorruptionError, type StoreBytes } from "./lmdb-page.ts";

/**
 * Syncs a store that was never synced and records that in the file; leaves any other store
 * unchanged. Call it before the file at `path` is opened for writing. Uses the newest of the last
 * two states that has all its pages. Returns whether there was something to do. Throws an
 * `LmdbCorruptionError` and leaves the file unchanged if neither state is complete.
 */
export function markStore(disk: Disk, path: string): boolean {
  const states = readingOnly(disk, path, unmarkedStates);
  if (states.length === 0) return false;
  const chosen = readingOnly(disk, path, (file) => newestWhole(file, states));
  const file = disk.open(path, "write");
  try {
    // First everything that the state refers to, since the mark says that it is on disk.
    file.datasyncNow();
    noteState(file, file, chosen, () => file.datasyncNow());
  } finally {
    file.close();
  }
  return true;
}

/** The meta pages of a store that has only this state, known to be on disk. */
export function metaPages(file: StoreBytes, state: Meta): Uint8Array {
  const pages = Uint8Array.from(file.read(0, FIRST_TREE_PAGE * state.pageBytes));
  noteState(file, { write: (bytes, at) => pages.set(bytes, at) }, state);
  return pages;
}

/** First records that a state is on disk, then makes it the only one. */
function noteState(
  from: StoreBytes,
  to: Pick<DiskFile, "write">,
  state: Meta,
  sync: () => void = () => {},
): void {
  const transaction = Math.max(state.transaction, 1);
  const { pageBytes } = state;
  const meta = metaBytes(from, state);
  note(to, meta, pageBytes / 2, transaction);
  sync();
  // The transaction's number determines its page.
  for (const number of [transaction, transaction - 1]) {
    note(to, meta, (number % 2) * pageBytes, number);
  }
  sync();
}

/**
 * The state that a member would start from, for a file opened for reading. Throws an `LmdbCorruptionError`
 * if it cannot be determined.
 */
export function readStore(file: DiskFile): LmdbFile {
  const states = unmarkedStates(file);
  return states.length === 0 ? new LmdbFile(file) : new LmdbFile(file, newestWhole(file, states));
}

function readingOnly<T>(disk: Disk, path: string, use: (file: DiskFile) => T): T {
  const file = disk.open(path, "read");
  try {
    return use(file);
  } finally {
    file.close();
  }
}

function newestWhole(file: DiskFile, states: readonly Meta[]): Meta {
  let first: LmdbCorruptionError | undefined;
  for (const state of states) {
    try {
      new LmdbFile(file, state).check((problem) => {
        throw new LmdbCorruptionError(0, `refers to an incomplete store (${problem})`);
      });
      return state;
    } catch (error) {
      if (!(error instanceof LmdbCorruptionError)) throw error;
      first ??= error;
    }
  }
  throw first ?? new LmdbCorruptionError(0, "refers to no store");
}

/** The fields after the file's own marks in a meta. */
function metaBytes(file: StoreBytes, { offset }: Meta): Uint8Array {
  const bytes = new Uint8Array(file.read(offset, META_BYTES)).subarray(META_MAP_BYTES);
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const at = META_FLAGS - META_MAP_BYTES;
  view.setUint16(at, view.getUint16(at, IS_LITTLE) & ~META_NOT_FLUSHED, IS_LITTLE);
  return bytes;
}

function note(
  file: Pick<DiskFile, "write">,
  meta: Uint8Array,
  place: number,
  transaction: number,
): void {
  const view = new DataView(meta.buffer, meta.byteOffset, meta.byteLength);
  view.setBigUint64(META_TRANSACTION - META_MAP_BYTES, BigInt(transaction), IS_LITTLE);
  file.write(meta, place + META_MAP_BYTES);
}
