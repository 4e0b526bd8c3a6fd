// SPDX-License-Identifier: Apache-2.0
//
// The base store on the `lmdb` package. Its transactions block until the disk has synced, and it maps
// a file whose every number it trusts: a full disk or a corrupt page can kill the process.
//
// So only a writer thread (`lmdb-writer.ts`) calls LMDB to change the file, and only after `../pages`
// has verified the pages that LMDB will follow. The main thread (`lmdb-backend.ts`) sends it the write
// buffer through `writer-link.ts`. It uses LMDB only for read transactions, which keep pages from being
// reused, and reads the pages itself. Creation (`lmdb-backend.ts`) and defragmentation (`compaction.ts`) build
// the file under another name, so that a crash leaves a complete store.
//
// `environment.ts` is the only file that imports the package, and lists what we rely on.
// CONTRIBUTING.md says how to upgrade it.

export { compactingDirectory, placeCopy } from "./compaction.ts";
export { createLmdbStore, openLmdbBackend } from "./lmdb-backend.ts";
export { spaceLeft } from "./space.ts";
export { type CommittedView, readOnlyBackend, sharedView } from "./view.ts";
