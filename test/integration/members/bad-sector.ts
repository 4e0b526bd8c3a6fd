// SPDX-License-Identifier: Apache-2.0
//
// For `node --import`: in all threads, a read fails with EIO if it returns the text BAD-SECTOR, while the
// file exists that the import's query names.

import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";

const switchFile = decodeURIComponent(new URL(import.meta.url).search.slice(1));
const { readSync } = fs;

fs.readSync = (descriptor: number, target: NodeJS.ArrayBufferView, ...rest: unknown[]): number => {
  const length: number = Reflect.apply(readSync, fs, [descriptor, target, ...rest]);
  const bytes = Buffer.from(target.buffer, target.byteOffset, length);
  if (bytes.includes("BAD-SECTOR") && fs.existsSync(switchFile))
    throw Object.assign(new Error("EIO: i/o error, read"), { code: "EIO" });
  return length;
};
syncBuiltinESMExports();
