// SPDX-License-Identifier: Apache-2.0
//
// A store is created under another name, closed, and renamed when it is complete and durable. LMDB
// writes a new file in many steps, and a file left between the first two would never be synced
// again, see lmdb-meta.ts.

import { closeSync, fsyncSync, mkdirSync, openSync, renameSync, rmSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { syncOpenFlags } from "../../base/sync-open-flags.ts";
import type { DirectoryOps } from "./backend.ts";
import { LmdbEnvironment } from "./lmdb.ts";
import { DATA_FILE } from "./lmdb-format.ts";
import { requireSpace } from "./lmdb-space.ts";

const DIRECTORY_MODE = 0o700;

/** The real disk, as used by LMDB. */
export const LOCAL_PLACES: DirectoryOps = {
  makeDirectory: (path, mode) => void mkdirSync(path, { recursive: true, mode }),
  removeTree: (path) => rmSync(path, { recursive: true, force: true }),
  rename: renameSync,
  syncDirectory: sync,
};

function sync(path: string): void {
  const descriptor = openSync(path, syncOpenFlags());
  try {
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}

/** The directory in which a store is created. */
function birthplace(store: string): string {
  return `${store}.new`;
}

/** Whether the directory has a store; an empty file does not count. */
function hasStore(directory: string): boolean {
  return (statSync(join(directory, DATA_FILE), { throwIfNoEntry: false })?.size ?? 0) > 0;
}

/** Creates an empty store in a directory that has none. Durable when this resolves. */
export async function ensureStore(directory: string, places: DirectoryOps): Promise<void> {
  const making = birthplace(directory);
  places.removeTree(making);
  if (hasStore(directory)) return;
  requireSpace(directory);
  places.makeDirectory(making, DIRECTORY_MODE);
  try {
    await new LmdbEnvironment(making).close();
    sync(join(making, DATA_FILE));
    places.makeDirectory(directory, DIRECTORY_MODE);
    places.rename(join(making, DATA_FILE), join(directory, DATA_FILE));
    places.syncDirectory(directory);
  } finally {
    places.removeTree(making);
  }
  places.syncDirectory(dirname(directory));
}
