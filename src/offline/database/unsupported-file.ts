// SPDX-License-Identifier: Apache-2.0

import { statSync } from "node:fs";
import type { DiskFile } from "../../base/contracts/disk.ts";
import { OperatingError } from "../../base/operating-error.ts";

/** The first bytes of each format, and the program that unpacks it. A database begins with zeros. */
const FORMATS = [
  ["gzip", "1f8b08", "gunzip"],
  ["zip", "504b0304", "unzip"],
  ["zstd", "28b52ffd", "unzstd"],
  ["xz", "fd377a585a00", "unxz"],
  ["bzip2", "425a68", "bunzip2"],
] as const;
const AGE_ARMOR = "-----BEGIN AGE ENCRYPTED FILE-----";

/** Backup tools compress or encode snapshots, which would otherwise be reported as corrupt. */
export function rejectEncoded(file: DiskFile, path: string): void {
  const head = Buffer.from(file.read(0, AGE_ARMOR.length));
  if (head.toString() === AGE_ARMOR)
    throw new OperatingError(
      `${path} is encrypted in age's ASCII armor; decrypt it with age -d -i KEY_FILE -o FILE first`,
    );
  for (const [name, magic, program] of FORMATS) {
    if (!head.toString("hex").startsWith(magic)) continue;
    throw new OperatingError(`${path} is compressed (${name}); unpack it with ${program} first`);
  }
}

/** A snapshot is not read in order. A pipe has the size 0, so it would be reported as empty. */
export function rejectPipe(path: string): void {
  let isPipe = false;
  try {
    const stat = statSync(path);
    isPipe = stat.isFIFO() || stat.isSocket();
  } catch {
    // Opening the file reports the cause.
  }
  if (isPipe)
    throw new OperatingError(`${path} is a pipe, which is not supported; save it to a file first`);
}
