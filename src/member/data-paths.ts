// SPDX-License-Identifier: Apache-2.0

import { join, resolve } from "node:path";

/** The beginning of the name under which `etcdx restore` keeps the old data in the data directory. */
export const BEFORE_RESTORE = "before-restore-";

/** The paths of a member's files, all absolute. */
export interface DataPaths {
  readonly data: string;
  readonly member: string;
  readonly snap: string;
  readonly wal: string;
  /** The live store. */
  readonly store: string;
  /** The one file of the live store that holds data. */
  readonly storeFile: string;
  /** The database in place of the store, if etcd uses the directory. */
  readonly goDatabase: string;
}

export function dataPaths(dataDir: string, walDir: string | undefined): DataPaths {
  const data = resolve(dataDir);
  const member = join(data, "member");
  const snap = join(member, "snap");
  const store = join(snap, "store.lmdb");
  return {
    data,
    member,
    snap,
    wal: walDir === undefined ? join(member, "wal") : resolve(walDir),
    store,
    storeFile: join(store, "data.mdb"),
    goDatabase: join(snap, "db"),
  };
}

/** For `etcdx backup`. Its directory is not called `member`, so that no server takes its WAL for a Raft log. */
export function recorderPaths(dataDir: string): DataPaths {
  const paths = dataPaths(dataDir, undefined);
  const member = join(paths.data, "recorder");
  return { ...paths, member, wal: join(member, "wal") };
}
