// SPDX-License-Identifier: Apache-2.0

import type { DiskFile } from "../../base/contracts/disk.ts";
import { OfflineError } from "../errors.ts";

/** The first bytes of each format, and the program that unpacks it. A database begins with zeros. */
const FORMATS = [
  ["gzip", "1f8b08", "gunzip"],
  ["zip", "504b0304", "unzip"],
  ["zstd", "28b52ffd", "unzstd"],
  ["xz", "fd377a585a00", "unxz"],
  ["bzip2", "425a68", "bunzip2"],
] as const;
const MAGIC_BYTES_MAX = 6;

/** Backup tools compress snapshots, which would otherwise be reported as corrupt. */
export function rejectCompressed(file: DiskFile, path: string): void {
  const head = Buffer.from(file.read(0, MAGIC_BYTES_MAX)).toString("hex");
  for (const [name, magic, program] of FORMATS) {
    if (!head.startsWith(magic)) continue;
    throw new OfflineError(`${path} is compressed (${name}); unpack it with ${program} first`);
  }
}
