// SPDX-License-Identifier: Apache-2.0
//
// The write buffer. A transaction of LMDB rewrites a path of pages for each key and ends with a sync,
// which is far too slow for each Raft entry, and would block the main thread. But the next entry must
// read what this one has written.
//
// So writes are appended to an `OperationLog` in memory, and an overlay for each table finds them by
// key. Log and overlays form a `Generation`. A commit freezes the active generation, starts a new one,
// and passes the frozen one to the base store. A read looks through up to three layers:
//
//   active generation  ->  generation that is being written  ->  base store (`../lmdb`, or memory)
//
// `BufferedBackend` has the reads and writes, and `Committer` decides when which generation is written.
// Nothing here knows LMDB or does I/O.

export { BufferedBackend } from "./buffered-backend.ts";
