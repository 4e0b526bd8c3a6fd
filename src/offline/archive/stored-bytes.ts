// SPDX-License-Identifier: Apache-2.0

import { resolve } from "node:path";
import { isBucketUrl } from "../../base/bucket-url.ts";
import type { Disk } from "../../base/contracts/disk.ts";
import { FILE_MODE } from "../../base/file-modes.ts";

const CHUNK_BYTES = 1024 * 1024;

/** The bytes of a file, or of an object in a bucket. */
export async function* storedBytes(disk: Disk, path: string): AsyncGenerator<Uint8Array> {
  if (isBucketUrl(path)) return yield* (await import("./bucket-listing.ts")).objectBytes(path);
  const file = disk.open(resolve(path), "read");
  try {
    for (let at = 0; at < file.size(); at += CHUNK_BYTES) yield file.read(at, CHUNK_BYTES);
  } finally {
    file.close();
  }
}

export async function writeCopy(disk: Disk, path: string, chunks: AsyncIterable<Uint8Array>) {
  const file = disk.open(path, "create-exclusive", FILE_MODE);
  try {
    let at = 0;
    for await (const chunk of chunks) {
      file.write(chunk, at);
      at += chunk.length;
    }
  } finally {
    file.close();
  }
}
