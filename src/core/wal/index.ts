// SPDX-License-Identifier: Apache-2.0
//
// The write-ahead log: etcd's files, byte for byte, so that either program can continue the other's
// log.
//
// Files. A WAL is a directory of segments named `<sequence>-<index>.wal`, both as 16 hex digits;
// index is that of the first entry it may contain. A segment ends once it exceeds 64 000 000 bytes:
// it is truncated to its used length, and the next one opens with a checksum record (the chained
// value so far), the metadata and the last hard state. A new segment is extended to its full
// length; a length field of zero ends the used part. `0.tmp` and `1.tmp` are the next segment in
// preparation, `.broken` is a copy made by a repair, and `9.tmp` records the synced end.
//
// Frames. Eight bytes of length, little-endian: the low 56 bits count the record, the top byte is
// 0x80 + p when p zero bytes of padding follow so that every frame starts at a multiple of 8.
// The record is a protobuf message of type, checksum and data. The checksum is CRC-32C over the
// data of all records so far, across segments; it covers neither type nor length.
//
// Guarantees:
// - Records written before a successful `sync` survive any crash; of later ones some prefix
//   survives, whatever subset of its sectors reached the disk.
// - Later entries replace earlier ones with the same or a higher index.
// - A failed write or sync makes the WAL unusable. Nothing is retried in place.
// - Opening repairs only one thing: a last record that lacks a whole sector or the end of the file,
//   as after a power failure, and only if nothing committed is lost with it. Anything else is
//   rejected with file, offset and number of the record. This reader is stricter than etcd's: it
//   also rejects a complete record with a wrong length (etcd would cut off everything after it) and
//   a changed type.
// - A snapshot record proves that its snapshot file exists: the file is durable before its record
//   is written.
//
// Not here: which process may open the directory (`platform/file-lock`), when to snapshot, release
// and purge (`server/replica`), the contents of entries (`core/apply`).

export type { WalCreateOptions, WalOptions } from "./creation.ts";
export type { RecordCursor } from "./decoder.ts";
export { FIX_CORRUPTION, WalError } from "./errors.ts";
export {
  parseSegmentName,
  RecordType,
  SEGMENT_BYTES,
  type SegmentName,
  type SnapshotMark,
  type SnapshotRecord,
} from "./format.ts";
export { completeLog, type LogRun, readRuns, runEntries } from "./log-runs.ts";
export type { AcceptLog } from "./opening.ts";
export { lastValidSnapshot, readLog, readMetadata, validSnapshotEntries } from "./reader.ts";
export { decodeSnapshotRecord } from "./record-data.ts";
export { cutTornTail } from "./repair.ts";
export { checkSequence, listSegments } from "./segments.ts";
export { isSyncedEndCopied, lostSyncedRecords } from "./synced-end.ts";
export { WalTail } from "./tail.ts";
export { type WalContents, WalValidator } from "./validator.ts";
export { type SegmentVisit, visitSegment } from "./visit.ts";
export { type Committed, type OpenedWal, Wal } from "./wal.ts";
