// SPDX-License-Identifier: Apache-2.0

import { realpathSync } from "node:fs";
import { isMainThread } from "node:worker_threads";
import { errorCode } from "./system-error.ts";

/** As in a removed directory, no file can be created there, so a relative path finds no other data. */
const UNWRITABLE = process.platform === "linux" ? "/proc/self/task" : "/";

/**
 * Node cannot start a thread once its working directory is gone, as an installer's is after the
 * installation. Call this before starting one. It does nothing while the directory exists.
 */
export function leaveRemovedDirectory(): void {
  try {
    // `process.cwd` caches its result.
    realpathSync.native(".");
  } catch (error) {
    if (errorCode(error) === "ENOENT" && isMainThread) process.chdir(UNWRITABLE);
  }
}
