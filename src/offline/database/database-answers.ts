// SPDX-License-Identifier: Apache-2.0

import { META_KEYS } from "../../api/storage-schema.ts";
import { compareBytes } from "../../base/bytes.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { readRevisionKey } from "../../base/revision-key.ts";
import type { LmdbFile } from "../../core/backend/index.ts";
import { checkBolt } from "../../core/bolt/index.ts";
import { type DatabaseStatus, databaseStatus, hashKv } from "../../core/etcd-db/index.ts";
import { hashAtRest, type RowsAtRest, type StoredHash } from "../../core/mvcc/index.ts";
import { findOwnStore } from "./bucket-rows.ts";
import { checkChecksum, type OpenDatabase, readDatabase, readOwnStore } from "./database-file.ts";

export interface SnapshotStatus extends DatabaseStatus {
  /** Whether the file ends with a SHA-256, which then matches. */
  readonly hasChecksum: boolean;
}

/** Checks every page and the SHA-256, then computes the output of `snapshot status`. */
export async function snapshotStatus(options: OpenDatabase): Promise<SnapshotStatus> {
  const own = findOwnStore(options);
  if (own !== undefined) {
    const text = "is a member's store, not a snapshot; `hashkv` compares it with other members";
    throw new OperatingError(`invalid database: ${own} ${text}`);
  }
  return readDatabase(options, (reader, file) => {
    const { findings } = checkBolt(reader);
    if (findings.length > 0) {
      const lines = findings.map(({ page, problem }) => `page ${page ?? "-"}: ${problem}`);
      const head = `snapshot file integrity check failed. ${findings.length} errors found.`;
      throw new OperatingError([head, ...lines].join("\n"));
    }
    const status = databaseStatus(reader);
    return { ...status, hasChecksum: checkChecksum(file, options.path) };
  });
}

export type HashedKv = Pick<StoredHash, "hash" | "hashRevision" | "compactRevision">;

/**
 * The hash of the key-value history up to a revision, 0 for all of it: in a database, or in our own
 * store if the path leads to one.
 * @param verifies whether a snapshot must match its sha256, which etcdutl ignores
 */
export async function databaseHashKv(
  options: OpenDatabase,
  revision: number,
  verifies = true,
): Promise<HashedKv> {
  const own = findOwnStore(options);
  const answer =
    own === undefined
      ? await readDatabase(options, (reader, file) => {
          if (verifies) checkChecksum(file, options.path);
          return hashKv(reader, revision);
        })
      : await readOwnStore({ ...options, path: own }, (store) =>
          hashAtRest(rowsAtRest(store), revision),
        );
  switch (answer.kind) {
    case "hash":
      return answer;
    case "compacted":
      throw new OperatingError("mvcc: required revision has been compacted");
    case "future":
    case "future-revision":
      throw new OperatingError("mvcc: required revision is a future revision");
  }
}

function rowsAtRest(store: LmdbFile): RowsAtRest {
  const finishedRevision = revisionIn(store, META_KEYS.finishedCompactRevision);
  const scheduled = revisionIn(store, META_KEYS.scheduledCompactRevision);
  const compactRevision = Math.max(finishedRevision, scheduled);
  let last = 1;
  store.eachBackwards("key", (key) => {
    last = revisionOf(key);
    return false;
  });
  return {
    compactRevision,
    finishedRevision,
    currentRevision: Math.max(last, compactRevision, 1),
    rows: {
      scan: (table, from, to, visit) =>
        store.each(table, (key, row) => {
          if (compareBytes(key, from) < 0) return true;
          if (to !== undefined && compareBytes(key, to) >= 0) return false;
          return visit(key, 0, key.length, row, 0, row.length);
        }),
    },
  };
}

function revisionIn(store: LmdbFile, key: Uint8Array): number {
  const value = store.get("meta", key);
  return value === undefined ? -1 : revisionOf(value);
}

function revisionOf(bytes: Uint8Array): number {
  const revision = { main: 0, sub: 0, isTombstone: false };
  if (readRevisionKey(bytes, 0, bytes.length, revision)) return revision.main;
  throw new OperatingError(
    `invalid store: ${Buffer.from(bytes).toString("hex")} is not a revision`,
  );
}
