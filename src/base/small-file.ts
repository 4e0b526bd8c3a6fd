// SPDX-License-Identifier: Apache-2.0

import { dirname } from "node:path";
import type { Disk } from "./contracts/disk.ts";
import { FILE_MODE } from "./file-modes.ts";

const BYTES_MAX = 64 * 1024;

/** The text of a marker or record file, up to `BYTES_MAX`. */
export function readSmallFile(disk: Disk, path: string): string {
  using file = disk.open(path, "read");
  return new TextDecoder().decode(file.read(0, Math.min(file.size(), BYTES_MAX)));
}

/** Replaces the file atomically; durable when this returns. */
export function writeSmallFile(disk: Disk, path: string, text: string, suffix = ".tmp"): void {
  const temporary = `${path}${suffix}`;
  const file = disk.open(temporary, "create", FILE_MODE);
  try {
    file.write(new TextEncoder().encode(text), 0);
    file.datasyncNow();
  } finally {
    file.close();
  }
  disk.rename(temporary, path);
  disk.syncDirectory(dirname(path));
}
