// SPDX-License-Identifier: Apache-2.0
//
// A store is created under another name, closed, and renamed when it is complete and durable. LMDB
// writes a new file in many steps, and a file left between the first two would never be synced
// again, see pages/meta.ts.

import { statSync } from "node:fs";
import { dirname, join } from "node:path";
import { DIRECTORY_MODE } from "../../../base/file-modes.ts";
import { syncPath } from "../../../base/sync-path.ts";
import type { DirectoryOps } from "../backend.ts";
import { CHECKSUM_FILE, DATA_FILE } from "../pages/format.ts";
import { LmdbEnvironment } from "./environment.ts";
import { requireSpace } from "./space.ts";

/** The directory in which a store is created. */
function stagingDirectory(store: string): string {
  return `${store}.new`;
}

/** Whether the directory has a store; an empty file does not count. */
function hasStore(directory: string): boolean {
  return (statSync(join(directory, DATA_FILE), { throwIfNoEntry: false })?.size ?? 0) > 0;
}

/** Creates an empty store in a directory that has none. Durable when this resolves. */
export async function ensureStore(directory: string, directoryOps: DirectoryOps): Promise<void> {
  const staging = stagingDirectory(directory);
  directoryOps.removeTree(staging);
  if (hasStore(directory)) return;
  requireSpace(directory);
  directoryOps.makeDirectory(staging, DIRECTORY_MODE);
  try {
    await new LmdbEnvironment(staging).close();
    syncPath(join(staging, DATA_FILE));
    directoryOps.makeDirectory(directory, DIRECTORY_MODE);
    directoryOps.removeTree(join(directory, CHECKSUM_FILE));
    directoryOps.rename(join(staging, DATA_FILE), join(directory, DATA_FILE));
    directoryOps.syncDirectory(directory);
  } finally {
    directoryOps.removeTree(staging);
  }
  directoryOps.syncDirectory(dirname(directory));
}
