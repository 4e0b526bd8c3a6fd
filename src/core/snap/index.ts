// SPDX-License-Identifier: Apache-2.0
//
// Snapshot files: the position where the log may begin, and the members at that position. The
// user's data is not in them but in the backend.
//
// Files, in the member's `snap` directory. `<term>-<index>.snap`, both as 16 hex digits, is a
// protobuf message of a CRC-32C and the bytes it covers: a raft snapshot with index, term and
// configuration. Its data is a JSON dump of etcd's version 2 store with the membership, created
// each time: members of 3.4 to 3.6 need it, 3.7 writes it but does not read it. `<index>.snap.db`
// is a database that came from a leader and has not become the backend yet. `.broken` marks a file
// that could not be read.
//
// Guarantees:
// - A file gets its name only when it is complete and durable.
// - The log's record of a snapshot is written after the file, never before; so a file without a
//   record is harmless, and a record implies the file.
// - Reading starts with the largest name; unreadable files are renamed, never deleted.
//
// Not here: when to snapshot and what to keep (`server/replica`), the database itself
// (`core/backend`, `core/bolt`), the log's records (`core/wal`).

export { SnapError } from "./errors.ts";
export { databaseFileName, parseDatabaseFileName } from "./format.ts";
export { encodeMembershipV2, type SnapshotMembership } from "./membership-v2.ts";
export { countKeysV2, decodeMembershipV2 } from "./membership-v2-reader.ts";
export { Snapshotter } from "./snapshotter.ts";
