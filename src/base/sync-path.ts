// SPDX-License-Identifier: Apache-2.0

import fs from "node:fs";
import { promisify } from "node:util";

/** Windows flushes only handles with write access; POSIX opens directories only for reading. */
function syncOpenFlags(): "r" | "r+" {
  return process.platform === "win32" ? "r+" : "r";
}

/** Makes a file's content, or a directory's entries, durable. */
export function syncPath(path: string): void {
  const descriptor = fs.openSync(path, syncOpenFlags());
  try {
    fs.fsyncSync(descriptor);
  } finally {
    fs.closeSync(descriptor);
  }
}

/** Like `syncPath`, with the wait for the disk in the thread pool. */
export async function syncPathAsync(path: string): Promise<void> {
  const descriptor = fs.openSync(path, syncOpenFlags());
  try {
    await promisify(fs.fsync)(descriptor);
  } finally {
    fs.closeSync(descriptor);
  }
}
