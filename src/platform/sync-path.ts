// SPDX-License-Identifier: Apache-2.0

import fs from "node:fs";

/** Windows flushes only handles with write access; POSIX opens directories only for reading. */
export function syncOpenFlags(): "r" | "r+" {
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
