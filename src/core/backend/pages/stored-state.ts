// SPDX-License-Identifier: Apache-2.0
//
// Decides which state of a stopped store counts, and whether its checksum file belongs to it (ADR 46).

import { closeSync, fdatasyncSync, openSync, writeSync } from "node:fs";
import { dirname, join } from "node:path";
import { equalBytes } from "../../../base/bytes.ts";
import type { DiskFile } from "../../../base/contracts/disk.ts";
import { CorruptionError } from "../corruption.ts";
import { readChecksums } from "./checksum-file.ts";
import { type PageChecksums, verifiedFile } from "./checksums.ts";
import { DATA_FILE, PAGE_BYTES } from "./format.ts";
import { descriptorBytes } from "./leaves.ts";
import { LmdbFile } from "./lmdb-file.ts";
import { markedState, metaPages, noteState } from "./mark.ts";
import {
  hasCorruptMeta,
  type Meta,
  metaCopies,
  metaOfState,
  newestMeta,
  readMetas,
  requireRoots,
} from "./meta.ts";
import type { StoreBytes } from "./tree-page.ts";

/**
 * A table whose one row names the last transaction of a release that writes checksums. An earlier
 * release leaves the row unchanged, and its defragmentation drops the table, so that none of its
 * states can be mistaken for ours.
 */
export const WRITER_TABLE = "checksummed";
export const WRITER_KEY = Uint8Array.of(0);

export function writerRow(transaction: number): Uint8Array {
  return new Uint8Array(Float64Array.of(transaction).buffer);
}

export interface StoredState {
  readonly meta: Meta;
  /** Undefined if the store has none that belong to this state. */
  readonly checksums: PageChecksums | undefined;
}

type StoreFile = StoreBytes & Pick<DiskFile, "path">;

/** The state that a member would start from. Throws a `CorruptionError` if there is none. */
export function storedState(file: StoreFile): StoredState {
  return checkedState(file) ?? { meta: markedState(file), checksums: undefined };
}

/** The rows of that state. Each page is verified when it is read, if it has a checksum. */
export function readStore(file: StoreFile): LmdbFile {
  const { meta, checksums } = storedState(file);
  return new LmdbFile(checksums === undefined ? file : verifiedFile(file, checksums), meta);
}

/**
 * Call it before LMDB opens a store. Returns its checksums, if it has any, and makes their state the
 * one that LMDB opens. That discards a transaction that was never acknowledged, and repairs corrupt
 * meta pages.
 */
export function returnToChecksums(directory: string): PageChecksums | undefined {
  const path = join(directory, DATA_FILE);
  const descriptor = openSync(path, "r+");
  try {
    const file = { ...descriptorBytes(descriptor, path), path };
    const checked = checkedState(file);
    const write = (bytes: Uint8Array, at: number): void => {
      writeSync(descriptor, bytes, 0, bytes.length, at);
    };
    if (hasCorruptMeta(file)) {
      write(metaPages(checked?.meta ?? markedState(file)), 0);
      fdatasyncSync(descriptor);
    }
    if (checked === undefined) return undefined;
    const { state } = checked.meta;
    const used = [newestMeta(file), readMetas(file).flushed];
    if (!used.every((meta) => meta !== undefined && equalBytes(meta.state, state))) {
      noteState({ write }, checked.meta, () => fdatasyncSync(descriptor));
    }
    return checked.checksums;
  } finally {
    closeSync(descriptor);
  }
}

function checkedState(file: StoreFile): StoredState | undefined {
  const checksums = readChecksums(dirname(file.path));
  if (checksums === undefined) return undefined;
  const metas = metaCopies(file).filter((meta) => meta !== undefined);
  const meta =
    metas.find(({ state }) => equalBytes(state, checksums.state)) ?? lostMeta(file, checksums);
  if (meta === undefined || metas.some((each) => isForeignCommit(file, each, meta)))
    return undefined;
  return { meta: requireRoots(file, meta), checksums };
}

/** Whether an earlier release has made exactly one commit after the checked state. */
function isForeignCommit(file: StoreBytes, newest: Meta, checked: Meta): boolean {
  if (newest.transaction !== checked.transaction + 1) return false;
  // A commit always moves the list of tables; this is a copy with a corrupt number.
  if (newest.main.root === checked.main.root) return false;
  try {
    const row = new LmdbFile(file, newest).get(WRITER_TABLE, WRITER_KEY);
    return row === undefined || !equalBytes(row, writerRow(newest.transaction));
  } catch (error) {
    if (error instanceof CorruptionError) return false;
    throw error;
  }
}

/**
 * The state of the checksums, if no meta has it because one is corrupt or its write was lost. A data
 * file that is older than its checksums may also be a copy, or the work of an earlier release; then it
 * does not have the pages of their state.
 */
function lostMeta(file: StoreBytes, checksums: PageChecksums): Meta | undefined {
  const meta = metaOfState(checksums.state);
  const { root } = meta.main;
  if (root === undefined || !checksums.matches(root, file.read(root * PAGE_BYTES, PAGE_BYTES)))
    return undefined;
  const newest = Math.max(...metaCopies(file).map((each) => each?.transaction ?? 0));
  if (hasCorruptMeta(file)) return newest <= meta.transaction + 1 ? meta : undefined;
  // A transaction leaves the state before it intact, but may overwrite older ones.
  return markedState(file).transaction >= meta.transaction - 1 ? undefined : meta;
}
