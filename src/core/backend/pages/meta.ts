// SPDX-License-Identifier: Apache-2.0
//
// Determines the state in which LMDB opens a file. Each commit writes one of the first two pages,
// which hold the roots of its trees. Once the commit is on disk, the package copies them to the
// middle of the first page (the mark). Opening returns to the marked state.
//
// A file without a mark has never been synced. The package does not expect that: it counts one
// transaction back from the first, so the last transaction's number becomes the maximum, and from
// then on it assumes that every sync is done. `markStore` repairs such a file before it is opened.

import { IS_LITTLE_ENDIAN } from "../../../base/byte-order.ts";
import { corruptPage } from "../corruption.ts";
import {
  KIND_META,
  LMDB_MAGIC,
  LMDB_TABLE_BYTES,
  LMDB_VERSION,
  META_BYTES,
  META_FLAGS,
  META_FREE_TABLE,
  META_LAST_PAGE,
  META_MAGIC,
  META_MAIN_TABLE,
  META_NOT_FLUSHED,
  META_PAGE_BYTES,
  META_TRANSACTION,
  META_VERSION,
  NO_PAGE,
  PAGE_BYTES,
  PAGE_KIND,
  STATE_BYTES,
  TABLE_BRANCHES,
  TABLE_DEPTH,
  TABLE_LEAVES,
  TABLE_OVERFLOWS,
  TABLE_ROOT,
  TABLE_ROWS,
} from "./format.ts";
import type { StoreBytes } from "./tree-page.ts";

/** Where a tree begins. */
export interface TreeShape {
  /** Undefined if it has no rows. */
  readonly root: number | undefined;
  /** Pages from the root to a leaf. */
  readonly depth: number;
}

/** A tree and its expected size. */
export interface Tree extends TreeShape {
  readonly rows: number;
  /** Whether values lie on pages of their own. */
  readonly hasOverflows: boolean;
  /** Of all kinds. */
  readonly pages: number;
}

/** A state that the file holds, and the position of its meta in the file. */
export interface Meta {
  readonly offset: number;
  readonly pageBytes: number;
  readonly pages: number;
  /** Negative if the package has counted back from the first. */
  readonly transaction: number;
  readonly isFlushed: boolean;
  readonly isLittle: boolean;
  readonly free: Tree;
  readonly main: Tree;
  /** What identifies the state, the same in a meta and in its mark; `STATE_BYTES` long. */
  readonly state: Uint8Array;
}

/** The state that a member would start from. */
export function chooseMeta(file: StoreBytes): Meta {
  const { committed, flushed } = readMetas(file);
  const [unmarked] = unmarkedStates(file);
  return requireRoots(file, unmarked ?? moreReliable(moreReliable(...committed), flushed));
}

/** Returns the meta, unless the file has lost its roots. */
export function requireRoots(file: StoreBytes, chosen: Meta): Meta {
  const roots = [chosen.free.root ?? 0, chosen.main.root ?? 0];
  const last = Math.max(...roots);
  if ((last + 1) * chosen.pageBytes <= file.size()) return chosen;
  throw corruptPage(last, `is beyond the end of the file, which has ${file.size()} bytes`);
}

/** The newest state, whether it is known to be on disk or not. */
export function newestMeta(file: StoreBytes): Meta {
  const [one, other] = readMetas(file).committed;
  return one.transaction > other.transaction ? one : other;
}

/** The states of a file that was never synced, newest first; none if it has a valid mark. */
export function unmarkedStates(file: StoreBytes): Meta[] {
  const { committed, flushed } = readMetas(file);
  const isCounted = committed.every(({ transaction }) => transaction >= 0);
  const isNoted = flushed !== undefined && flushed.transaction > 0;
  if (isCounted && isNoted) return [];
  const states = isNoted ? [flushed, ...committed] : committed;
  return states.toSorted((one, other) => other.transaction - one.transaction);
}

export interface Metas {
  readonly committed: readonly [Meta, Meta];
  readonly flushed: Meta | undefined;
}

export function readMetas(file: StoreBytes): Metas {
  const [first, flushed, second] = metaCopies(file);
  if (first === undefined) throw corruptPage(0, "is not the start of a store of etcdx");
  if (second === undefined) throw corruptPage(1, "is not a meta page");
  return { committed: [first, second], flushed };
}

/** The metas of page 0, of the mark and of page 1; undefined for each that LMDB could not use. */
export function metaCopies(file: StoreBytes): (Meta | undefined)[] {
  const [first, second] = [readMeta(file, 0), readMeta(file, PAGE_BYTES)];
  const isLittle = (first ?? second)?.isLittle ?? IS_LITTLE_ENDIAN;
  return [first, readMeta(file, PAGE_BYTES / 2, isLittle), second];
}

/** Whether LMDB would reject the file for one of its meta pages. */
export function hasCorruptMeta(file: StoreBytes): boolean {
  const [first, , second] = metaCopies(file);
  return first === undefined || second === undefined;
}

/** The newer of two marks counts, unless it was not flushed. */
function moreReliable(one: Meta, other: Meta | undefined): Meta {
  if (other === undefined || other.transaction === 0) return one;
  const [newer, older] = one.transaction >= other.transaction ? [one, other] : [other, one];
  return newer.isFlushed ? newer : older;
}

/** The mark has no page header and no magic number, so its byte order is passed. */
function readMeta(file: StoreBytes, offset: number, isMarkLittle?: boolean): Meta | undefined {
  const bytes = file.read(offset, META_BYTES);
  if (bytes.length < META_BYTES) return undefined;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const isLittle = isMarkLittle ?? view.getUint32(META_MAGIC, true) === LMDB_MAGIC;
  const hasHeader =
    (view.getUint16(PAGE_KIND, isLittle) & KIND_META) !== 0 &&
    view.getUint32(META_MAGIC, isLittle) === LMDB_MAGIC &&
    view.getUint32(META_VERSION, isLittle) === LMDB_VERSION;
  if (isMarkLittle === undefined && !hasHeader) return undefined;
  if (view.getUint32(META_PAGE_BYTES, isLittle) !== PAGE_BYTES) return undefined;
  const meta = parseMeta(bytes, isLittle);
  return { ...meta, offset, pages: Math.min(meta.pages, Math.floor(file.size() / PAGE_BYTES)) };
}

/** The meta of a `Meta.state` of this machine. It has no position in the file. */
export function metaOfState(state: Uint8Array): Meta {
  const bytes = new Uint8Array(META_BYTES);
  bytes.set(state, META_FREE_TABLE);
  return parseMeta(bytes, IS_LITTLE_ENDIAN);
}

function parseMeta(bytes: Uint8Array, isLittle: boolean): Meta {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const flags = view.getUint16(META_FLAGS, isLittle);
  const state = Uint8Array.from(bytes.subarray(META_FREE_TABLE, META_FREE_TABLE + STATE_BYTES));
  const flagsAt = META_FLAGS - META_FREE_TABLE;
  new DataView(state.buffer).setUint16(flagsAt, flags & ~META_NOT_FLUSHED, isLittle);
  return {
    offset: 0,
    pageBytes: view.getUint32(META_PAGE_BYTES, isLittle),
    pages: Number(view.getBigUint64(META_LAST_PAGE, isLittle)) + 1,
    transaction: Number(view.getBigInt64(META_TRANSACTION, isLittle)),
    isFlushed: (flags & META_NOT_FLUSHED) === 0,
    isLittle,
    free: treeOf(bytes, META_FREE_TABLE, isLittle),
    main: treeOf(bytes, META_MAIN_TABLE, isLittle),
    state,
  };
}

/** The description of a table, as in a meta or a row of the list of tables. */
export function treeOf(bytes: Uint8Array, at: number, isLittle: boolean): Tree {
  if (bytes.length < at + LMDB_TABLE_BYTES) {
    return { root: undefined, rows: -1, depth: 0, hasOverflows: false, pages: 0 };
  }
  const view = new DataView(bytes.buffer, bytes.byteOffset + at, LMDB_TABLE_BYTES);
  const root = view.getBigUint64(TABLE_ROOT, isLittle);
  const rows = Number(view.getBigUint64(TABLE_ROWS, isLittle));
  const depth = view.getUint16(TABLE_DEPTH, isLittle);
  const hasOverflows = view.getBigUint64(TABLE_OVERFLOWS, isLittle) > 0n;
  const pages = [TABLE_BRANCHES, TABLE_LEAVES, TABLE_OVERFLOWS].reduce(
    (sum, field) => sum + Number(view.getBigUint64(field, isLittle)),
    0,
  );
  return { root: root === NO_PAGE ? undefined : Number(root), rows, depth, hasOverflows, pages };
}
