// SPDX-License-Identifier: Apache-2.0

import { AUTH_KEY_NAMES } from "../../../api/storage-schema.ts";
import { MIN_CLUSTER_VERSION } from "../../../api/versions.ts";
import type { Disk } from "../../../base/contracts/disk.ts";
import { decodeRequest } from "../../../core/apply/index.ts";
import { type Backend, openMemoryBackend } from "../../../core/backend/index.ts";
import type { BoltReader } from "../../../core/bolt/index.ts";
import {
  ClusterMembership,
  isBefore35,
  type Member,
  tooOldFor,
} from "../../../core/membership/index.ts";
import { type Entry, EntryType } from "../../../core/raft/index.ts";
import { DataDirError, type DataPaths } from "../data-dir.ts";
import { corrupt, type GoDatabase } from "./go-database.ts";
import { type GoLog, keysOfVersion2, readGoLog, rebuildMembership } from "./go-log.ts";

/**
 * Refuses an etcd directory that this version cannot serve, with a `DataDirError`. The decision
 * depends on its database, or on its `.snap` file before 3.6, and on the later entries of the WAL.
 * Returns the other members if their versions matter: some may run etcd 3.4, or authentication is enabled.
 */
export async function checkServed(
  disk: Disk,
  paths: DataPaths,
  database: GoDatabase,
  log: GoLog,
): Promise<Member[]> {
  const { reader, path, hasMembership, consistentIndex } = database;
  const backend = openMemoryBackend();
  try {
    if (hasMembership) copyMembers(reader, backend);
    // Up to the end of the WAL: etcd 3.4 advances its consistent index only when keys change.
    else rebuildMembership(disk, paths, backend, log, Number.POSITIVE_INFINITY);
    const membership = checkMembership(backend, path);
    for (const entry of log.entries) {
      checkVersion2(paths, entry);
      if (entry.index > consistentIndex) checkEntry(paths, entry);
    }
    const isOld =
      isBefore35(membership.clusterVersion ?? MIN_CLUSTER_VERSION) && membership.size > 1;
    const others = membership.members().filter(({ id }) => id !== log.memberId);
    return isOld || isAuthEnabled(reader) ? others : [];
  } finally {
    await backend.close();
  }
}

export function isAuthEnabled(reader: BoltReader): boolean {
  return reader.bucket("auth")?.get(Buffer.from(AUTH_KEY_NAMES.enabled))?.[0] === 1;
}

/** Why a takeover would lose keys of the v2 API, which only a `.snap` file has. */
export function version2Problem(
  disk: Disk,
  paths: DataPaths,
  log = readGoLog(disk, paths),
): string | undefined {
  const keys = keysOfVersion2(disk, paths, log);
  if (keys === 0) return undefined;
  return `the data directory has keys of the v2 API (${keys}), which etcdx does not serve: copy those that you need with etcd 3.5, then set --v2-deprecation=write-only-drop-data`;
}

function copyMembers(reader: BoltReader, backend: Backend): void {
  for (const table of ["members", "members_removed", "cluster"] as const) {
    const cursor = reader.bucket(table)?.cursor();
    for (let found = cursor?.first(); cursor !== undefined && found; found = cursor.next()) {
      backend.put(table, cursor.key, cursor.value);
    }
  }
}

function checkMembership(backend: Backend, path: string): ClusterMembership {
  try {
    const membership = new ClusterMembership(backend);
    const tooOld = tooOldFor(membership.clusterVersion);
    if (tooOld !== undefined) throw new DataDirError(`the database ${path}: ${tooOld}`);
    return membership;
  } catch (cause) {
    if (!(cause instanceof SyntaxError)) throw cause;
    throw corrupt(path, cause);
  }
}

/**
 * Keys of the version 2 API would vanish with the WAL. Etcd 3.7.4 panics at them too, wherever they
 * lie behind the snapshot, and like us passes over what 3.5 wrote there about members and versions.
 */
function checkVersion2({ wal }: DataPaths, { type, index, data }: Entry): void {
  if (type !== EntryType.normal || data.length === 0) return;
  if (decodeRequest(data).request.kind !== "v2Keys") return;
  throw new DataDirError(
    `entry ${index} of the WAL in ${wal} changes keys of the v2 API, which was removed after ` +
      "etcd 3.5; copy the keys you still need, start etcd 3.5 once more with --snapshot-count " +
      "1, stop it with SIGTERM, and start this member with --v2-deprecation=write-only-drop-data",
  );
}

/** This version must be able to apply all entries that are not applied yet. */
function checkEntry({ wal }: DataPaths, { type, index, data }: Entry): void {
  if (type !== EntryType.normal || data.length === 0) return;
  const { request } = decodeRequest(data);
  if (request.kind !== "unsupported") return;
  throw new DataDirError(
    `entry ${index} of the WAL in ${wal}, not yet applied to the database, is a request ` +
      `${request.field}, which is not supported yet; start Go etcd on the directory, stop it ` +
      "with SIGTERM and start again",
  );
}
