// SPDX-License-Identifier: Apache-2.0
//
// The store's file as bytes. LMDB has no checksums: a flipped bit in a value would be served, and one
// in a branch page would make keys absent. So this folder reads the file without LMDB (ADR 13 and 46).
//
//   format      `format.ts`, `meta.ts` and `tree-page.ts` parse pages, and check every number in them
//   checksums   `checksums.ts` has one for each page, `checksum-keeper.ts` updates them after each
//               transaction, and `checksum-file.ts` makes them durable
//   reading     `leaves.ts` and `state.ts` read a live store, `lmdb-file.ts` a stopped one, and
//               `scrub.ts` reads all pages in the background
//   starting    `stored-state.ts` and `mark.ts` decide which of the file's states counts
//   salvaging   `salvage-reader.ts` reads around corrupt pages, with `loose-leaves.ts` and `remnants.ts`
//   writing     `load.ts` builds a store from sorted rows, and `page-snapshot.ts` copies one to a peer
//
// Nothing here imports the `lmdb` package, but all of it depends on that package's file format.

export { correctPage } from "./flipped-bit.ts";
export * as lmdbFormat from "./format.ts";
export { LmdbFile } from "./lmdb-file.ts";
export { LmdbLoad } from "./load.ts";
export { type LooseLeaves, looseValue } from "./loose-leaves.ts";
export { markStore } from "./mark.ts";
export { hasCorruptMeta } from "./meta.ts";
export { PAGE_FORMAT, PageSnapshot } from "./page-snapshot.ts";
export { PAGE_SNAPSHOT_HASH_BYTES, PageSnapshotIntake } from "./page-snapshot-intake.ts";
export { type Remnant, remnantsIn } from "./remnants.ts";
export { type Gap, SalvageReader } from "./salvage-reader.ts";
export { readStore, storedState } from "./stored-state.ts";
export type { LmdbTree } from "./tree-writer.ts";
