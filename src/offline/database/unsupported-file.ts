// SPDX-License-Identifier: Apache-2.0

import { statSync } from "node:fs";
import type { DiskFile } from "../../base/contracts/disk.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { compressionOf } from "../../recovery/files/index.ts";

const AGE_ARMOR = "-----BEGIN AGE ENCRYPTED FILE-----";

/** Backup tools compress or encode snapshots, which would otherwise be reported as corrupt. */
export function rejectEncoded(file: DiskFile, path: string): void {
  const head = Buffer.from(file.read(0, AGE_ARMOR.length));
  if (head.toString() === AGE_ARMOR)
    throw new OperatingError(
      `${path} is encrypted in age's ASCII armor; decrypt it with age -d -i KEY_FILE -o FILE first`,
    );
  const format = compressionOf(file);
  if (format !== undefined)
    throw new OperatingError(
      `${path} is compressed (${format.name}); unpack it with ${format.program} first`,
    );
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
