// SPDX-License-Identifier: Apache-2.0

import { join } from "node:path";
import { expect } from "vitest";
import { Applier, decodeRequest } from "../../../src/core/apply/index.ts";
import {
  type Backend,
  type EtcdTable,
  openMemoryBackend,
} from "../../../src/core/backend/index.ts";
import { BoltReader } from "../../../src/core/bolt/index.ts";
import { ClusterMembership } from "../../../src/core/membership/index.ts";
import { MvccStore } from "../../../src/core/mvcc/index.ts";
import { type Entry, EntryType } from "../../../src/core/raft/index.ts";
import { readLog } from "../../../src/core/wal/index.ts";
import { NodeDisk } from "../../../src/platform/node-disk.ts";

const TABLES = ["auth", "authUsers", "authRoles", "key", "lease", "alarm"] as const;

/** Keys and values as strings with one character per byte. */
type Rows = Readonly<Record<string, string>>;

const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString("latin1");

/**
 * Applies the whole log in one of etcd's data directories to an empty store, compares the rows with
 * those in the directory's database, and returns the hash of the key space.
 */
export async function hashOfReplay(dataDir: string): Promise<number> {
  const disk = new NodeDisk();
  const { entries } = readLog(disk, join(dataDir, "member/wal"));
  const file = disk.open(join(dataDir, "member/snap/db"), "read");
  const backend = openMemoryBackend();
  try {
    const store = replay(entries, backend);
    expectSameRows(backend, new BoltReader(file));
    return hashOf(store);
  } finally {
    file.close();
    await backend.close();
  }
}

/** Compares the rows of a store with those in a database of etcd. */
export function expectSameRows(backend: Backend, database: BoltReader): void {
  for (const table of TABLES) {
    expect(ourRows(backend, table), table).toEqual(theirRows(database, table));
  }
}

function theirRows(database: BoltReader, table: EtcdTable): Rows {
  const rows: Record<string, string> = {};
  const cursor = database.bucket(table)?.cursor();
  for (let found = cursor?.first(); cursor !== undefined && found; found = cursor.next()) {
    rows[text(cursor.key)] = text(cursor.value);
  }
  return rows;
}

function ourRows(backend: Backend, table: EtcdTable): Rows {
  const rows: Record<string, string> = {};
  backend.forEach(table, (key, value) => {
    rows[text(key)] = text(value);
  });
  return rows;
}

function replay(entries: readonly Entry[], backend: Backend): MvccStore {
  const store = new MvccStore(backend);
  const applier = new Applier(store, backend, new ClusterMembership(backend));
  for (const { type, data, index } of entries) {
    if (type !== EntryType.normal || data.length === 0) continue;
    const { request, caller } = decodeRequest(data);
    // Membership is not tested here.
    if (request.kind === "clusterMemberAttrSet") continue;
    applier.apply(request, 0, { caller, index });
  }
  return store;
}

function hashOf(store: MvccStore): number {
  const job = store.hashByRevision(0);
  if (job.kind !== "job") throw new Error(`no hash: ${job.kind}`);
  let step = job.step(1000);
  while (!step.done) step = job.step(1000);
  return step.result.hash;
}
