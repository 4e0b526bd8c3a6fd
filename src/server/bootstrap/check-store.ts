// SPDX-License-Identifier: Apache-2.0
//
// LMDB maps its file and trusts every number in it: damage kills the process without a message. So
// a limited part of the file, the pages that lead to the rows, is checked before it is opened.
// Opening already changes the file.

import { META_KEYS } from "../../api/storage-schema.ts";
import type { Disk } from "../../base/contracts/disk.ts";
import { verifyPages, verifyStore } from "../../convert/index.ts";
import {
  type Backend,
  type LmdbFile,
  openMemoryBackend,
  readStore,
  storeDamageIn,
} from "../../core/backend/index.ts";
import { DamagedDataError, type DataPaths, storeError } from "./data-dir.ts";

/** A store that does not have the bytes that were written. */
export class DamagedStoreError extends DamagedDataError {}

/** A store's position in the WAL, its storage version and its members. */
export type StoredState = Pick<Backend, "get" | "forEach" | "boundary">;

/**
 * Refuses a damaged store with a `DamagedStoreError`. Returns undefined for a missing or empty one,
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
    throw storeDamage(paths, cause) ?? storeError(paths, cause);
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

/** The error with file and remedy, if `error` or one of its causes proves that the store is corrupt. */
export function storeDamage(paths: DataPaths, error: unknown): DamagedStoreError | undefined {
  if (error instanceof DamagedStoreError) return error;
  const damage = storeDamageIn(error);
  if (damage === undefined) return undefined;
  const remedy = damage.isDerived
    ? "start the member again: it rebuilds this table from the rows"
    : "start the member with --rejoin to replace its data from the other members, or, if there " +
      "are none, restore a backup with etcdx util snapshot restore";
  damage.report =
    `the store ${paths.storeFile} is corrupt: ${damage.message}; ${remedy} (for details, run ` +
    `etcdx util check --data-dir ${paths.data})`;
  return new DamagedStoreError(damage.report, { cause: damage });
}
