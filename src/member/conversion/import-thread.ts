// SPDX-License-Identifier: Apache-2.0
//
// The thread that builds a store from a database while the member runs.

import { META_KEYS } from "../../api/storage-schema.ts";
import { silentLogger } from "../../base/contracts/logger.ts";
import { DIRECTORY_MODE } from "../../base/file-modes.ts";
import { openLmdbBackend } from "../../core/backend/index.ts";
import { BoltReader } from "../../core/bolt/index.ts";
import { ClusterMembership } from "../../core/membership/index.ts";
import type { Snapshot } from "../../core/raft/index.ts";
import { encodeConfState } from "../../core/replica/index.ts";
import { decodeMembershipV2 } from "../../core/snap/index.ts";
import { NodeDisk } from "../../platform/node-disk.ts";
import { systemClock } from "../../platform/system-clock.ts";
import { serveParentThread } from "../../platform/worker-thread.ts";
import { databaseSnapshot, hasMembership, type SentSnapshot } from "./database-snapshot.ts";
import { importRows } from "./import-rows.ts";

export interface ImportJob {
  readonly database: string;
  /** The directory for the store, which does not exist yet. */
  readonly directory: string;
  readonly sent: SentSnapshot;
}

async function importStore({ database, directory, sent }: ImportJob): Promise<Snapshot> {
  const disk = new NodeDisk();
  using file = disk.open(database, "read");
  const reader = new BoltReader(file);
  const snapshot = databaseSnapshot(reader, sent);
  const { index, term, confState } = snapshot.metadata;
  const withMembership = hasMembership(reader);
  disk.makeDirectory(directory, DIRECTORY_MODE);
  // After a restart of etcd, the database's own row can be of an earlier entry.
  const puts = [{ key: META_KEYS.confState, value: encodeConfState(confState) }];
  const edits = new Map(snapshot === sent.snapshot ? [] : [["meta", { puts }]]);
  const options = { boundary: { consistentIndex: index, term }, withMembership, edits };
  const outside = { clock: systemClock, logger: silentLogger };
  await importRows(disk, directory, reader, options, outside);
  if (!withMembership) await addMembership(directory, snapshot.data);
  disk.syncDirectory(directory);
  return snapshot;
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

serveParentThread(calls);
