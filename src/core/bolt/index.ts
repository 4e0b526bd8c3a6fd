// SPDX-License-Identifier: Apache-2.0
//
// bbolt's database file, the format of etcd's data and snapshots: a reader, a sequential writer and
// a checker.
//
// The file is pages of one size, by default 4096 bytes, numbered from 0; numbers are little-endian.
// Pages 0 and 1 are metas: magic number, page size, root page, free list page, high-water mark (the
// first page after those in use), transaction number, FNV-1a 64 over all of these. A commit
// overwrites the older one, so the valid meta with the higher transaction number counts. All other
// pages begin with their number, kind, count of elements and number of overflow pages. Leaves hold
// keys and values, branches the first key and the number of each page below; keys ascend. A bucket
// is a value: the number of its root page, or 0 and a small inline leaf. The root tree holds only
// buckets.
//
// Guarantees:
// - Reading any file terminates: with pairs in ascending order, or with a `BoltError` that names file,
//   page and error. Values have no checksum, so a changed value goes unnoticed here; that is what
//   the SHA-256 of a snapshot is for.
// - Memory does not grow with the file. A cursor keeps one page per level, or up to 256 kB when it
//   reads in order; a writer keeps the unfinished leaf and branches; the checker two bits per page.
// - Equal input gives equal files, and an incomplete file is not a valid database.
// - A file is changed in place only by replacing the contents of whole buckets, as one commit.
//
// Not here: the contents of buckets (`core/etcd-db`), locks (`platform`).

export { checkBolt } from "./check.ts";
export { BoltCursor } from "./cursor.ts";
export { BoltError } from "./errors.ts";
export type { ByteSource, Meta } from "./meta.ts";
export type { ByteSink } from "./page-output.ts";
export { scanLeafPages } from "./page-scan.ts";
export { type BucketContent, replaceBuckets } from "./patch.ts";
export { BoltReader } from "./reader.ts";
export {
  BoltWriter,
  type BoltWriterOptions,
  type FinishedBolt,
  writeBoltFile,
} from "./writer.ts";
