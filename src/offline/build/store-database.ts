// SPDX-License-Identifier: Apache-2.0
//
// Converts a store of our own to a snapshot's database: the last resort of a member that has lost
// its WAL. The store is read as bytes, not mapped and not changed.

import { dirname, join } from "node:path";
import { CLUSTER_KEYS, META_KEYS } from "../../api/storage-schema.ts";
import type { Disk } from "../../base/contracts/disk.ts";
import { FILE_MODE } from "../../base/file-modes.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { lmdbFormat, readStore } from "../../core/backend/index.ts";
import { writeDatabase } from "../../core/etcd-db/index.ts";
import { decodeMember, type Member } from "../../core/membership/index.ts";
import { exportRows } from "../../member/conversion/index.ts";
import { findLockHolder } from "../../platform/file-lock.ts";
import { bigEndian } from "../check/check-position.ts";
import { requireSoundStore } from "../sound-store.ts";
import { type StorageVersion, versionEdits } from "./version-edits.ts";

const { DATA_FILE, LMDB_MAGIC, META_MAGIC } = lmdbFormat;

/**
 * The store file for a path, which is the file itself or its directory; undefined for anything
 * else.
 */
export function storeAt(disk: Disk, path: string): string | undefined {
  const isDirectory = disk.stat(path)?.isDirectory === true;
  const file = isDirectory ? join(path, DATA_FILE) : path;
  if (disk.stat(file)?.isDirectory !== false) return undefined;
  // Its first page may be corrupt.
  if (isDirectory && disk.stat(file)?.size) return file;
  using opened = disk.open(file, "read");
  const magic = Buffer.from(opened.read(META_MAGIC, 4));
  const isStore = magic.length === 4 && magic.readUInt32LE() === LMDB_MAGIC;
  return isStore ? file : undefined;
}

/** Refuses the store of a running member: concurrent reads could be inconsistent. */
export async function refuseUsed(store: string): Promise<void> {
  const holder = await findLockHolder(dirname(dirname(dirname(store))));
  if (holder === undefined) return;
  throw new OperatingError(`${store} is in use by ${holder}; stop it first, or take a snapshot`);
}

/** Writes the contents of a store to a new file; returns its last applied entry. */
export function writeStoreDatabase(
  disk: Disk,
  store: string,
  target: string,
  storageVersion: StorageVersion,
): number {
  requireSoundStore(disk, store);
  using source = disk.open(store, "read");
  const rows = readStore(source);
  const view = {
    // The file cannot seek. The first scan of a table visits all its rows, so none remain for the next.
    scan: (table: string, from: Uint8Array, _to: Uint8Array | undefined, visit: VisitRow) => {
      if (from.length > 0) return;
      rows.each(table, (key, row) => void visit(key, 0, key.length, row, 0, row.length));
    },
  };
  const edits = versionEdits(
    {
      storage: rows.get("meta", META_KEYS.storageVersion),
      cluster: rows.get("cluster", CLUSTER_KEYS.version),
    },
    storageVersion,
  );
  const file = disk.open(target, "create-exclusive", FILE_MODE);
  try {
    writeDatabase(file, (writer) => exportRows(view, writer, edits));
  } finally {
    file.close();
  }
  return bigEndian(rows.get("meta", META_KEYS.consistentIndex)) ?? 0;
}

type VisitRow = (
  keys: Uint8Array,
  keyStart: number,
  keyEnd: number,
  values: Uint8Array,
  start: number,
  end: number,
) => boolean;

/** The members according to the store. */
export function membersIn(disk: Disk, store: string): readonly Member[] {
  requireSoundStore(disk, store);
  using source = disk.open(store, "read");
  const members: Member[] = [];
  readStore(source).each("members", (_key, value) => {
    members.push(decodeMember(new TextDecoder().decode(value)));
    return undefined;
  });
  return members;
}
