// SPDX-License-Identifier: Apache-2.0

import { META_KEYS } from "../../../api/storage-schema.ts";
import type { DiskFile } from "../../../base/contracts/disk.ts";
import { BoltError, BoltReader } from "../../../core/bolt/index.ts";
import { readAppliedEntry } from "../../../core/etcd-db/index.ts";
import { DataDirError } from "../data-dir.ts";

/** The versions that this program writes; later ones may have unknown contents. */
const STORAGE_MINOR_MAX = 7;

/** The database of an etcd member, and the facts needed to take it over. */
export interface GoDatabase {
  readonly reader: BoltReader;
  readonly path: string;
  /** The last applied entry and its term; 0 for members of 3.4, which do not store the term. */
  readonly consistentIndex: number;
  readonly term: number;
  /** Whether its bucket `members` is valid: since 3.6, which stores a storage version. */
  readonly hasMembership: boolean;
}

/** Opens the database; throws a `DataDirError` if it is corrupt or of a later version. */
export function openGoDatabase(file: DiskFile): GoDatabase {
  const { path } = file;
  try {
    const reader = new BoltReader(file);
    const storageVersion = textOf(reader, "meta", META_KEYS.storageVersion);
    checkStorageVersion(path, storageVersion);
    const { index: consistentIndex, term } = readAppliedEntry(reader);
    return { reader, path, consistentIndex, term, hasMembership: storageVersion !== undefined };
  } catch (cause) {
    if (!(cause instanceof BoltError)) throw cause;
    throw corrupt(path, cause);
  }
}

/** The error of a start with an unreadable database. */
export function corrupt(path: string, cause: Error): DataDirError {
  return new DataDirError(
    `the database ${path} is corrupt (${cause.message}); restore the data directory from a ` +
      "snapshot, or replace this member",
    { cause },
  );
}

function checkStorageVersion(path: string, version: string | undefined): void {
  if (version === undefined) return;
  const [, minor] = /^3\.(\d+)\.\d+/.exec(version) ?? [];
  if (minor !== undefined && Number(minor) <= STORAGE_MINOR_MAX) return;
  throw new DataDirError(
    `the database ${path} has storage version ${JSON.stringify(version)}, but etcdx supports ` +
      `versions up to 3.${STORAGE_MINOR_MAX}; start the etcd version that wrote it, or ` +
      "downgrade it there",
  );
}

function textOf(reader: BoltReader, bucket: string, key: Uint8Array): string | undefined {
  const value = reader.bucket(bucket)?.get(key);
  return value === undefined ? undefined : new TextDecoder().decode(value);
}
