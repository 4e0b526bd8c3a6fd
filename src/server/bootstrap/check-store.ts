// SPDX-License-Identifier: Apache-2.0
//
// LMDB maps its file and trusts every number in it: damage kills the process without a message. So
// a limited part of the file, the pages that lead to the rows, is checked before it is opened.
// Opening already changes the file.

import { META_KEYS } from "../../api/storage-schema.ts";
import type { Disk } from "../../base/contracts/disk.ts";
import {
  type Backend,
  LmdbCorruptionError,
  type LmdbFile,
  openMemoryBackend,
  readStore,
} from "../../core/backend/index.ts";
import { DataDirError, type DataPaths, storeError } from "./data-dir.ts";

/** A store with pages that LMDB cannot have written. */
export class DamagedStoreError extends DataDirError {}

/** A store's position in the WAL, its storage version and its members. */
export type StoredState = Pick<Backend, "get" | "forEach" | "boundary">;

/**
 * Refuses a damaged store with a `DamagedStoreError`. Returns undefined for a missing or empty one,
 * which is to be created.
 */
export function checkStore(disk: Disk, paths: DataPaths): StoredState | undefined {
  const { storeFile } = paths;
  try {
    if ((disk.stat(storeFile)?.size ?? 0) === 0) return undefined;
    const file = disk.open(storeFile, "read");
    try {
      const store = readStore(file);
      store.checkBranches();
      return stateIn(store);
    } finally {
      file.close();
    }
  } catch (cause) {
    throw cause instanceof LmdbCorruptionError ? damaged(paths, cause) : storeError(paths, cause);
  }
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

function damaged({ data, storeFile }: DataPaths, damage: LmdbCorruptionError): DamagedStoreError {
  return new DamagedStoreError(
    `the store ${storeFile} is corrupt: ${damage.message}; restore the whole data directory ` +
      `from a copy or a snapshot (for details, run etcdx util check --data-dir ${data})`,
    { cause: damage },
  );
}
