// SPDX-License-Identifier: Apache-2.0
//
// Snapshots as platforms save them: k3s in zip, Gardener with gzip, Talos with zstd inside age.

import { pipeline, Readable } from "node:stream";
import { crc32, createGunzip, createZstdDecompress } from "node:zlib";
import type { DiskFile } from "../../base/contracts/disk.ts";
import { OperatingError } from "../../base/operating-error.ts";

const CHUNK_BYTES = 1 << 20;
/** The entries of a zip file that are looked at. */
const ENTRIES_MAX = 100;

export function* chunksOf(file: DiskFile, start = 0, end = file.size()): Generator<Uint8Array> {
  for (let at = start; at < end; at += CHUNK_BYTES)
    yield file.read(at, Math.min(CHUNK_BYTES, end - at));
}

/** The content of a compressed file. */
export async function unpacked(
  format: "gzip" | "zstd" | "zip",
  file: DiskFile,
): Promise<AsyncIterable<Uint8Array>> {
  if (format === "zip") return zipEntry(file);
  const options = { chunkSize: CHUNK_BYTES };
  const decoder = format === "gzip" ? createGunzip(options) : createZstdDecompress(options);
  // The reader of the result gets each error.
  return pipeline(chunksOf(file), decoder, () => {});
}

async function zipEntry(file: DiskFile): Promise<AsyncIterable<Uint8Array>> {
  const { default: yauzl } = await import("yauzl");
  const reader = new (class extends yauzl.RandomAccessReader {
    override _readStreamForRange(start: number, end: number): Readable {
      return Readable.from(chunksOf(file, start, end), { objectMode: false });
    }
  })();
  const zip = await yauzl.fromRandomAccessReaderPromise(reader, file.size(), { autoClose: false });
  const files = [];
  for await (const entry of zip.entryCount > ENTRIES_MAX ? [] : zip.eachEntry())
    if (!/\/$|^__MACOSX\//.test(entry.fileName)) files.push(entry);
  const [only, other] = files;
  if (only === undefined || other !== undefined)
    throw new OperatingError(
      "it must contain exactly one file; unpack the snapshot with unzip first",
    );
  return checked(await zip.openReadStreamPromise(only), only.crc32);
}

/** yauzl does not compare an entry's checksum, and a copy of a member's database has no other. */
async function* checked(chunks: AsyncIterable<Uint8Array>, expected: number) {
  let crc = 0;
  for await (const chunk of chunks) {
    crc = crc32(chunk, crc);
    yield chunk;
  }
  if (crc !== expected) throw new OperatingError("it does not match its checksum");
}
