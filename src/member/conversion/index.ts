// SPDX-License-Identifier: Apache-2.0
//
// Converts between our store and etcd's database file. The rows are the same; the differences are
// the order on disk and our additions: trailers after the rows of `key`, and the key index.
//
// - `importRows` builds a store from a database. Revisions are written to its file as they come;
//   the unordered rows of the key index are sorted separately, in runs, and follow in key order.
//   For a large database a separate thread sorts, see `Sorter`.
// - `rebuildDerivedTables` imports the rows of a store of ours in the same way.
// - `exportRows` writes a database from one committed state of a store.
// - `StoreExport` does that while the member runs, or reads a page snapshot of the store: a separate
//   thread produces the bytes on request from a pinned view, without a copy on disk (ADR 67).
//
// Not here: when to do so, and a member's other files (`server`, `offline`).

export type { SentSnapshot } from "./database-snapshot.ts";
export {
  checkDerivedTables,
  rebuildDerivedTables,
  verifyPages,
  verifyStore,
} from "./derived-tables.ts";
export { type ExportEdits, exportRows } from "./export-rows.ts";
export type { ExportForm } from "./export-thread.ts";
export { type ImportDependencies, importRows, importStoreRows } from "./import-rows.ts";
export { EntryReplayer, replayEntries, replayRuns } from "./replay-entries.ts";
export { StoreExport } from "./store-export.ts";
export { importInWorker } from "./store-import.ts";
