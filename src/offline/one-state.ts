// SPDX-License-Identifier: Apache-2.0

import { META_KEYS } from "../api/storage-schema.ts";
import type { Disk } from "../base/contracts/disk.ts";
import { OperatingError } from "../base/operating-error.ts";
import { BoltReader } from "../core/bolt/index.ts";
import type { DataPaths } from "../member/index.ts";

/**
 * Refuses a directory whose store may be outdated because etcd has run on it since. A database in
 * which etcd has applied nothing does not count: it creates one before it fails on our directory.
 */
export function requireOneState(disk: Disk, { snap, goDatabase }: DataPaths): void {
  if ((disk.stat(goDatabase)?.size ?? 0) === 0) return;
  const file = disk.open(goDatabase, "read");
  try {
    const index = new BoltReader(file).bucket("meta")?.get(META_KEYS.consistentIndex);
    if (index === undefined || index.every((byte) => byte === 0)) return;
  } finally {
    file.close();
  }
  throw new OperatingError(
    `${snap} has both a database of Go etcd (db) and a store of etcdx (store.lmdb); start etcdx ` +
      "server once to establish which one is current, or move the outdated one out of it",
  );
}
