// SPDX-License-Identifier: Apache-2.0

import type { Disk } from "./contracts/disk.ts";
import { FILE_MODE } from "./file-modes.ts";

const SLICE_BYTES = 1 << 20;

/** Copies the files with matching names from a directory, durably; blocks of zeros become holes. */
export function copyDirectory(disk: Disk, from: string, to: string, names: RegExp): void {
  for (const name of disk.list(from)) {
    if (names.test(name)) copyFile(disk, `${from}/${name}`, `${to}/${name}`);
  }
}

function copyFile(disk: Disk, from: string, to: string): void {
  using source = disk.open(from, "read");
  const target = disk.open(to, "create-exclusive", FILE_MODE);
  try {
    const size = source.size();
    target.truncate(size);
    const slice = Buffer.allocUnsafeSlow(Math.min(SLICE_BYTES, size));
    for (let position = 0; position < size; position += slice.length) {
      const count = source.readInto(slice, position);
      if (count === 0) break;
      const part = slice.subarray(0, count);
      if (!isZero(part)) target.write(part, position);
    }
    target.datasyncNow();
  } finally {
    target.close();
  }
}

function isZero(bytes: Buffer): boolean {
  return bytes[0] === 0 && bytes.compare(bytes, 0, bytes.length - 1, 1, bytes.length) === 0;
}
