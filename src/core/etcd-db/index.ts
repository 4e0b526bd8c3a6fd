// SPDX-License-Identifier: Apache-2.0
//
// etcd's database in a bbolt file: its buckets, and the computations of its offline tools. The same
// format is used for an etcd member's `member/snap/db`, the body of a snapshot, and the state that
// one member sends another.
//
// Buckets: `key` maps revisions to encoded `mvccpb.KeyValue`s; a revision is the request's number,
// `_`, the number of the change in it, and `t` for a tombstone. `meta` has the last applied entry
// of the log, and the last compactions requested and completed. `lease`, `alarm`, `auth`,
// `authUsers`, `authRoles`, `members`, `members_removed` and `cluster` hold the rest of the
// replicated state. All ten exist, empty or not.
//
// Guarantees:
// - Only `editDatabase` changes an existing file.
// - Databases are read and written in one pass, whatever their size. Functions that must
//   distinguish all keys (counting, HashKV after a compaction) keep a fingerprint of 96 bits per
//   key.
// - A snapshot's hash is checked over every byte of the database before it.
//
// Not here: pages (`core/bolt`), files and hashing (`platform`), a member's use of the rows
// (`core/mvcc`, `core/lease`, `core/auth`).

export { readAppliedEntry } from "./applied-entry.ts";
export { type BucketEdit, editedPairs } from "./bucket-edit.ts";
export { copyDatabase, editDatabase } from "./database-copy.ts";
export { DatabaseWriter, writeDatabase } from "./database-writer.ts";
export { EtcdDbError } from "./errors.ts";
export { FingerprintTable } from "./fingerprint-table.ts";
export { hashKv } from "./hash-kv.ts";
export { KeyRows } from "./key-rows.ts";
export {
  bumpEdits,
  lastRowRevision,
  type RestoreOptions,
  type RestoreOutcome,
  restoreDatabase,
  restoreEdits,
} from "./restore.ts";
export { readRevisions } from "./revisions.ts";
export { readTrailer, verifyingSteps, verifySnapshot } from "./snapshot-file.ts";
export { type DatabaseStatus, databaseHash, databaseStatus } from "./status.ts";
