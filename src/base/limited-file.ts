// SPDX-License-Identifier: Apache-2.0

import { closeSync, openSync, readSync } from "node:fs";

/** Of a client file, or a file of certificates or keys. A system's bundle of CAs has about 0.3 MB. */
const BYTES_MAX = 8 << 20;
const CHUNK_BYTES = 64 << 10;

/**
 * Reads a file of settings in sequence, since it may be a pipe.
 * @param source a path, or an open descriptor
 * @throws {Error} of the system, or for a file above the limit
 */
export function readLimitedFile(source: string | number): Buffer {
  const file = typeof source === "number" ? source : openSync(source, "r");
  try {
    const chunks: Buffer[] = [];
    for (let size = 0; size <= BYTES_MAX;) {
      const chunk = Buffer.allocUnsafe(CHUNK_BYTES);
      const count = readSync(file, chunk);
      if (count === 0) return Buffer.concat(chunks);
      chunks.push(Buffer.from(chunk.subarray(0, count)));
      size += count;
    }
    throw new Error(`the file is larger than ${BYTES_MAX >> 20} MiB; check its name`);
  } finally {
    if (file !== source) closeSync(file);
  }
}
