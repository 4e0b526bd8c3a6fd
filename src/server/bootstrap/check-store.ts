// SPDX-License-Identifier: Apache-2.0
//
// LMDB maps its file and trusts every number in it: corruption kills the process without a message. So
// a limited part of the file, the pages that lead to the rows, is checked before it is opened.
// Opening already changes the file.

import { META_KEYS } from "../../api/storage-schema.ts";
import type { Disk } from "../../base/contracts/disk.ts";
import {
  type Backend,
  CorruptionError,
  corruptionIn,
  type LmdbFile,
  openMemoryBackend,
  readStore,
} from "../../core/backend/index.ts";
import { verifyPages, verifyStore } from "../../member/conversion/index.ts";
import { choiceText } from "../../member/index.ts";
import { CorruptDataDirError, type DataPaths, storeError } from "./data-dir.ts";

/** A store's position in the WAL, its storage version and its members. */
export type StoredState = Pick<Backend, "get" | "forEach" | "boundary">;

/**
 * Refuses a corrupt store with a `CorruptDataDirError`. Returns undefined for a missing or empty one,
 * which is to be created. A check of all `pages` reads the file once; a `whole` one also compares the index with the rows.
 */
export function checkStore(
  disk: Disk,
  paths: DataPaths,
  extent: "branches" | "pages" | "whole" = "branches",
): StoredState | undefined {
  const { storeFile } = paths;
  try {
    if ((disk.stat(storeFile)?.size ?? 0) === 0) return undefined;
    const file = disk.open(storeFile, "read");
    try {
      const store = readStore(file);
      store.checkBranches();
      if (extent === "pages") verifyPages(file);
      if (extent === "whole") verifyStore(file);
      return stateIn(store);
    } finally {
      file.close();
    }
  } catch (cause) {
    throw corruptStoreError(paths, cause) ?? storeError(paths, cause);
  }
}

export function memberIdsIn(stored: StoredState): bigint[] {
  const ids: bigint[] = [];
  stored.forEach("members", (key) => {
    const id = new TextDecoder().decode(key);
    if (/^[0-9a-f]+$/.test(id)) ids.push(BigInt(`0x${id}`));
  });
  return ids;
}

/** A copy of these rows, since the file is closed afterwards. */
function stateIn(store: LmdbFile): StoredState {
  const rows = openMemoryBackend();
  for (const table of ["meta", "cluster", "members"] as const) {
    store.each(table, (key, value) => {
      rows.put(table, key, value);
      return undefined;
    });
  }
  const numberOf = (key: Uint8Array): number => {
    const row = store.get("meta", key);
    return row?.length === 8 ? Number(Buffer.from(row).readBigUInt64BE()) : 0;
  };
  rows.setConsistentIndex(numberOf(META_KEYS.consistentIndex), numberOf(META_KEYS.term));
  return rows;
}

/** Whether a start was refused for a corrupt store, and not for its WAL. */
export function isCorruptStore(error: unknown): error is CorruptDataDirError {
  return error instanceof CorruptDataDirError && error.cause instanceof CorruptionError;
}

/** The error with file and remedy, if `error` or one of its causes proves that the store is corrupt. */
export function corruptStoreError(
  paths: DataPaths,
  error: unknown,
): CorruptDataDirError | undefined {
  if (isCorruptStore(error)) return error;
  const corruption = corruptionIn(error);
  if (corruption === undefined) return undefined;
  const remedy = corruption.isOutvoted ? choiceText(paths.data) : remedyFor(corruption);
  corruption.report =
    `the store ${paths.storeFile} is corrupt: ${corruption.message}; ${remedy} (for details, run ` +
    `etcdx util check --data-dir ${paths.data})`;
  return new CorruptDataDirError(corruption.report, { cause: corruption });
}

function remedyFor({ isDerived, isMismatch }: CorruptionError): string {
  const rejoin = "start the member with --rejoin to replace its data from the other members";
  if (isDerived && isMismatch) {
    return (
      `the index or the row may be the wrong one: ${rejoin}, or, if there are none, stop it, run ` +
      "etcdx util defrag --rebuild-index, which keeps the row, and put the key's right value"
    );
  }
  if (isDerived) return "start the member again: it rebuilds this table from the rows";
  return `${rejoin}, or, if there are none, run etcdx util recover --salvage, or restore a backup`;
}
