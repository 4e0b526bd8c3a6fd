// SPDX-License-Identifier: Apache-2.0
//
// A fixed sequence of writes, so that a member with faults can be compared with one without.

import { createHash } from "node:crypto";
import { dirname } from "node:path";
import { KVService, MaintenanceService } from "../../../src/api/gen/etcdserverpb.ts";
import { openLmdbBackend } from "../../../src/core/backend/index.ts";
import { MvccStore } from "../../../src/core/mvcc/index.ts";
import type { GrpcClient } from "../../support/harness/grpc-client.ts";
import { storeFile } from "../members/members.ts";

/** The last revision that is written before any compaction. */
export const LOADED = 81;
/** The last revision of the history. */
export const LAST = LOADED + 40;
const OPERATIONS = 100;
export const LOADED_ROWS = (LOADED - 1) * OPERATIONS;
const VALUE_BYTES = 300;
const EVERYTHING = { key: Buffer.of(0), rangeEnd: Buffer.of(0) };

/**
 * Every other key is written only once, so a compaction removes scattered rows and needs many
 * commits. The other keys are overwritten, deleted and created again.
 */
function operationsOf(revision: number) {
  return Array.from({ length: OPERATIONS }, (_, at) => {
    const name = at % 2 === 0 ? `${revision}/${at}` : `${revision % 4}/${at}`;
    const key = createHash("sha1").update(name).digest();
    // Only a key that exists is deleted, so that each operation writes a row.
    const isDeleted = at % 2 === 1 && revision > 5 && (revision + at) % 7 === 0;
    if (isDeleted) return { requestDeleteRange: { key } };
    return { requestPut: { key, value: Buffer.alloc(VALUE_BYTES, revision) } };
  });
}

export async function revisionOf(client: GrpcClient): Promise<number> {
  const { header } = await client.unary(KVService.range, { key: EVERYTHING.key });
  return header?.revision ?? 0;
}

/** Writes the revisions after `from` up to `to`, until one fails; returns the last acknowledged. */
export async function writeHistory(client: GrpcClient, from: number, to: number): Promise<number> {
  for (let revision = from + 1; revision <= to; revision++) {
    const request = client.unary(KVService.txn, { success: operationsOf(revision) });
    if ((await request.catch(() => undefined)) === undefined) return revision - 1;
  }
  return to;
}

/** What clients see. HashKV does not read the key index, and a range does. */
export async function servedState(client: GrpcClient) {
  const { hash, compactRevision, header } = await client.unary(MaintenanceService.hashKV, {});
  const { kvs } = await client.unary(KVService.range, { ...EVERYTHING, keysOnly: true });
  const keys = createHash("sha1");
  for (const { key, createRevision, modRevision, version } of kvs) {
    keys.update(key).update(`${createRevision} ${modRevision} ${version}`);
  }
  return { hash, compactRevision, revision: header?.revision, keys: keys.digest("hex") };
}

/** What a stopped member has on disk. HashKV skips rows that a compaction has failed to remove. */
export async function storedState(dataDir: string) {
  const backend = await openLmdbBackend(dirname(storeFile(dataDir)));
  try {
    const rows = backend.committedRows("key");
    const graves = backend.committedRows("grave");
    const { compactRevision: scheduled, removedRevision: finished } = new MvccStore(backend);
    return { rows, graves, scheduled, finished };
  } finally {
    await backend.close();
  }
}
