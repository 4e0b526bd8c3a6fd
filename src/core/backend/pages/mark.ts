// SPDX-License-Identifier: Apache-2.0
//
// Repairs a store that LMDB has never synced, see pages/meta.ts.

import { IS_LITTLE_ENDIAN as IS_LITTLE } from "../../../base/byte-order.ts";
import type { Disk, DiskFile } from "../../../base/contracts/disk.ts";
import { CorruptionError, corruptPage } from "../corruption.ts";
import {
  FIRST_TREE_PAGE,
  KIND_META,
  LMDB_MAGIC,
  LMDB_VERSION,
  META_BYTES,
  META_FREE_TABLE,
  META_MAGIC,
  META_MAP_BYTES,
  META_TRANSACTION,
  META_VERSION,
  PAGE_KIND,
} from "./format.ts";
import { LmdbFile } from "./lmdb-file.ts";
import {
  chooseMeta,
  hasCorruptMeta,
  type Meta,
  metaCopies,
  requireRoots,
  unmarkedStates,
} from "./meta.ts";
import type { StoreBytes } from "./tree-page.ts";

/**
 * Syncs a store that was never synced and records that in the file; leaves any other store
 * unchanged. Call it before the file at `path` is opened for writing. Uses the newest of the last
 * two states that has all its pages. Returns whether there was something to do. Throws an
 * `CorruptionError` and leaves the file unchanged if neither state is complete.
 */
export function markStore(disk: Disk, path: string): boolean {
  const states = readingOnly(disk, path, (file) =>
    hasCorruptMeta(file) ? [] : unmarkedStates(file),
  );
  if (states.length === 0) return false;
  const chosen = readingOnly(disk, path, (file) => newestWhole(file, states));
  const file = disk.open(path, "write");
  try {
    // First everything that the state refers to, since the mark says that it is on disk.
    file.datasyncNow();
    noteState(file, chosen, () => file.datasyncNow());
  } finally {
    file.close();
  }
  return true;
}

/** The meta pages of a store that has only this state, known to be on disk. */
export function metaPages(state: Meta): Uint8Array {
  const { pageBytes } = state;
  const pages = new Uint8Array(FIRST_TREE_PAGE * pageBytes);
  for (let number = 0; number < FIRST_TREE_PAGE; number++) {
    const view = new DataView(pages.buffer, number * pageBytes);
    view.setBigUint64(0, BigInt(number), IS_LITTLE);
    view.setUint16(PAGE_KIND, KIND_META, IS_LITTLE);
    view.setUint32(META_MAGIC, LMDB_MAGIC, IS_LITTLE);
    view.setUint32(META_VERSION, LMDB_VERSION, IS_LITTLE);
  }
  noteState({ write: (bytes, at) => pages.set(bytes, at) }, state);
  return pages;
}

/** First records that a state is on disk, then makes it the only one. */
export function noteState(
  to: Pick<DiskFile, "write">,
  state: Meta,
  sync: () => void = () => {},
): void {
  const transaction = Math.max(state.transaction, 1);
  const { pageBytes } = state;
  const meta = metaBytes(state);
  note(to, meta, pageBytes / 2, transaction);
  sync();
  // The transaction's number determines its page.
  for (const number of [transaction, transaction - 1]) {
    note(to, meta, (number % 2) * pageBytes, number);
  }
  sync();
}

/** The state that LMDB opens after `markStore`. Throws a `CorruptionError` if there is none. */
export function markedState(file: StoreBytes): Meta {
  if (hasCorruptMeta(file)) {
    const [first, mark, second] = metaCopies(file);
    // The mark is the state that is known to be on disk. The WAL has what an older one lacks.
    const left = mark !== undefined && mark.transaction > 0 ? mark : (first ?? second);
    if (left !== undefined)
      return left === mark ? requireRoots(file, mark) : newestWhole(file, [left]);
  }
  const states = unmarkedStates(file);
  return states.length === 0 ? chooseMeta(file) : newestWhole(file, states);
}

function readingOnly<T>(disk: Disk, path: string, use: (file: DiskFile) => T): T {
  using file = disk.open(path, "read");
  return use(file);
}

function newestWhole(file: StoreBytes, states: readonly Meta[]): Meta {
  let first: CorruptionError | undefined;
  for (const state of states) {
    try {
      new LmdbFile(file, state).check((problem) => {
        throw corruptPage(0, `refers to an incomplete store (${problem})`);
      });
      return state;
    } catch (error) {
      if (!(error instanceof CorruptionError)) throw error;
      first ??= error;
    }
  }
  throw first ?? corruptPage(0, "refers to no store");
}

/** The fields after the file's own marks in a meta. */
function metaBytes({ state, pages, pageBytes }: Meta): Uint8Array {
  const bytes = new Uint8Array(META_BYTES - META_MAP_BYTES);
  new DataView(bytes.buffer).setBigUint64(0, BigInt(pages * pageBytes), IS_LITTLE);
  bytes.set(state, META_FREE_TABLE - META_MAP_BYTES);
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
