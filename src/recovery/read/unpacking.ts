// SPDX-License-Identifier: Apache-2.0
//
// Snapshots as platforms save them: k3s in zip, Gardener with gzip or zlib, Talos with zstd inside age.

import { pipeline, Readable } from "node:stream";
import { constants, crc32, createUnzip, createZstdDecompress } from "node:zlib";
import type { DiskFile } from "../../base/contracts/disk.ts";
import { OperatingError } from "../../base/operating-error.ts";

const CHUNK_BYTES = 1 << 20;
/** The entries of a zip file that are looked at. */
const ENTRIES_MAX = 100;
/** A window of 2 GiB, the largest that `zstd --long` writes. Only a file that names so large a window gets the memory. */
const ZSTD_WINDOW_LOG_MAX = 31;

export const UNPACKED_FORMATS = ["gzip", "zlib", "zstd", "zip"] as const;

export function* chunksOf(
  file: DiskFile,
  start = 0,
  end = file.size(),
  chunkBytes = CHUNK_BYTES,
): Generator<Uint8Array> {
  for (let at = start; at < end; at += chunkBytes)
    yield file.read(at, Math.min(chunkBytes, end - at));
}

/** The content of a compressed file. */
export async function unpacked(
  format: (typeof UNPACKED_FORMATS)[number],
  file: DiskFile,
): Promise<AsyncIterable<Uint8Array>> {
  if (format === "zip") return zipEntry(file);
  const options = { chunkSize: CHUNK_BYTES };
  const params = { [constants.ZSTD_d_windowLogMax]: ZSTD_WINDOW_LOG_MAX };
  const decoder =
    format === "zstd" ? createZstdDecompress({ ...options, params }) : createUnzip(options);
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
  // yauzl rejects a decoded name that is absolute. No file is created under that name here.
  const options = { autoClose: false, decodeStrings: false };
  const zip = await yauzl.fromRandomAccessReaderPromise(reader, file.size(), options);
  const files = [];
  for await (const entry of zip.entryCount > ENTRIES_MAX ? [] : zip.eachEntry())
    if (!/\/$|^__MACOSX\//.test(`${entry.fileName}`)) files.push(entry);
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
