// SPDX-License-Identifier: Apache-2.0
/**
 * The live store: the state after applying the log, as sorted tables of byte strings.
 *
 * Tables are etcd's buckets, with etcd's keys and values byte for byte (a row of `key` has our
 * trailer after etcd's value, see `etcdValue`), and the key index of `core/mvcc`.
 *
 * Writes gather in a buffer in memory; reads are synchronous and see them. `commit`, which the
 * shell calls on an interval or when `wantsCommit` is true, writes everything up to the last entry
 * boundary to disk as one transaction, with `meta/consistent_index` and `meta/term` of that
 * boundary. So after any crash the file has the effects of all entries up to an index and of none
 * after it. A commit that has resolved is durable; the log may be released up to its boundary.
 *
 * The index tables go to disk after the rows and less often (`INDEX_OPERATIONS`), since each change
 * of a key rewrites its index row. They are flushed in the background, in short transactions
 * (`background-scheduler.ts`) between later commits. After a crash the missing index rows are derived from the rows,
 * see `indexRevision`.
 *
 * Limits are in `limits.ts`: the shell should commit at `COMMIT_OPERATIONS`, `COMMIT_BYTES` or after
 * `COMMIT_INTERVAL_MS`; at `BUFFER_BYTES_MAX` (`isFull`) it must stop applying until a commit has
 * resolved, except for small entries while `hasReserve` is true.
 *
 * Every page that is read from the file is verified against its checksum (ADR 46). Corruption is a
 * `CorruptionError`. A read throws it, and the store continues (`Backend.finding`). If a commit or an
 * entry has needed the page, all reads and commits fail from then on (`Backend.onCorruption`).
 *
 * Two implementations pass the same tests: `openLmdbBackend`, whose writes run in a separate thread
 * so that the main thread only copies bytes, and `openMemoryBackend`, whose `MemoryDisk` keeps what
 * survives a crash. Failures are `BackendError`s; after one, the backend takes no more commits and
 * the member must stop.
 */
export {
  type Backend,
  BackendError,
  type Boundary,
  type CountedPiece,
  type Existence,
  KEY_BYTES_MAX,
  LayoutError,
  type PinnedView,
  type RowStore,
  type RowVisitor,
  type SharedState,
  StoreSpaceError,
} from "./backend.ts";
export { BackgroundScheduler, type BackgroundWork } from "./background-scheduler.ts";
export {
  CorruptionError,
  corruptionIn,
  isUnreadable,
  isUnreadablePage,
  unlessUnreadable,
} from "./corruption.ts";
export {
  diskShortage,
  type FileRoom,
  fileBoundBytes,
  inheritedUseBytes,
  isDefragmentUrgent,
  needsDefragment,
} from "./file-bound.ts";
export * from "./limits.ts";
export * from "./lmdb/index.ts";
export { isKeyedByName, rowsByName, storeKey } from "./long-names.ts";
export { openMemoryBackend } from "./memory.ts";
export { type MissingPages, PageMissing } from "./missing-page.ts";
export * from "./pages/index.ts";
export { SliceTimer } from "./slice-timer.ts";
export { boundaryRows, indexRevisionOf, indexRevisionRow } from "./state-rows.ts";
export {
  FIRST_WITH_KEY,
  fullText,
  isBelow,
  isSame,
  OLDEST,
  parseStored,
  parseVersion,
  planMigration,
  putStorageVersion,
  type StorageVersion,
  shortText,
  storageVersionOf,
  storedForm,
  unsupportedVersion,
  wholeText,
} from "./storage-version.ts";
export {
  ETCD_TABLES,
  type EtcdTable,
  etcdValue,
  etcdValueEnd,
  TABLE_NUMBERS,
  TABLES,
  type Table,
} from "./tables.ts";
export { TransferCost } from "./transfer-cost.ts";
export { HASHED_BYTES_PER_STEP, WholeHash } from "./whole-hash.ts";
