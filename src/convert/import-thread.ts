// SPDX-License-Identifier: Apache-2.0
//
// The thread that builds a store from a database while the member runs.

import { META_KEYS } from "../api/storage-schema.ts";
import { silentLogger } from "../base/contracts/logger.ts";
import { DIRECTORY_MODE } from "../base/file-modes.ts";
import { openLmdbBackend } from "../core/backend/index.ts";
import { BoltReader } from "../core/bolt/index.ts";
import { readAppliedEntry } from "../core/etcd-db/index.ts";
import { ClusterMembership } from "../core/membership/index.ts";
import { decodeMembershipV2 } from "../core/snap/index.ts";
import { NodeDisk } from "../platform/node-disk.ts";
import { systemClock } from "../platform/system-clock.ts";
import { yieldToOtherThreads } from "../platform/thread-priority.ts";
import { serveParentThread } from "../platform/worker-thread.ts";
import { importRows } from "./import-rows.ts";

export interface ImportJob {
  readonly database: string;
  /** The directory for the store, which does not exist yet. */
  readonly directory: string;
  /** The last entry whose effects the database must have. */
  readonly index: number;
  readonly term: number;
  /** The members as the dump of a version 2 store, for databases from before 3.6. */
  readonly membership: Uint8Array;
}

async function importStore(job: ImportJob): Promise<number> {
  const { database, directory, index, term, membership } = job;
  const disk = new NodeDisk();
  const file = disk.open(database, "read");
  try {
    const reader = new BoltReader(file);
    const found = readAppliedEntry(reader).index;
    if (found !== index) {
      throw new Error(`the database ends at entry ${found}, its snapshot is of entry ${index}`);
    }
    const withMembership = reader.bucket("meta")?.get(META_KEYS.storageVersion) !== undefined;
    disk.makeDirectory(directory, DIRECTORY_MODE);
    const options = { boundary: { consistentIndex: index, term }, withMembership };
    const outside = { clock: systemClock, logger: silentLogger };
    const rows = await importRows(disk, directory, reader, options, outside);
    if (!withMembership) await addMembership(directory, membership);
    disk.syncDirectory(directory);
    return rows;
  } finally {
    file.close();
  }
}

/** Members of 3.5 store the membership only outside the database. */
async function addMembership(directory: string, dump: Uint8Array): Promise<void> {
  const backend = await openLmdbBackend(directory);
  try {
    const { members, removedIds, version } = decodeMembershipV2(dump);
    const membership = new ClusterMembership(backend);
    for (const member of members) membership.change({ kind: "add", member });
    for (const id of removedIds) membership.rememberRemoved(id);
    if (version !== undefined) membership.setClusterVersion(version);
    await backend.commit();
  } finally {
    await backend.close();
  }
}

const calls = { importStore };
export type ImportCalls = typeof calls;

yieldToOtherThreads();
serveParentThread(calls);
