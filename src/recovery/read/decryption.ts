// SPDX-License-Identifier: Apache-2.0

import { resolve } from "node:path";
import { isBucketUrl } from "../../base/bucket-url.ts";
import { type Disk, DiskError, type DiskFile } from "../../base/contracts/disk.ts";
import { errorText } from "../../base/error-text.ts";
import { FILE_MODE } from "../../base/file-modes.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { BucketFailure, CorruptFile } from "../../member/conversion/errors.ts";
import { compressionOf, isEncryptedFile } from "../files/index.ts";
import { chunksOf, UNPACKED_FORMATS, unpacked } from "./unpacking.ts";

/** Of an unpacked snapshot. etcd suggests at most 8 GiB. */
const UNPACKED_BYTES_MAX = 256 * 1024 ** 3;
/** Where a database has the magic number of bbolt. */
const BOLT_MAGIC = { offset: 16, bytes: Buffer.from("edda0ced", "hex") };

/** The bytes of a file, or of an object in a bucket. */
async function* storedBytes(
  disk: Disk,
  path: string,
  chunkBytes?: number,
): AsyncGenerator<Uint8Array> {
  if (isBucketUrl(path)) return yield* (await import("./bucket-listing.ts")).objectBytes(path);
  using file = disk.open(resolve(path), "read");
  yield* chunksOf(file, 0, file.size(), chunkBytes);
}

/** The bytes of a file or an object, decrypted if it is encrypted. */
export async function* plainBytes(
  disk: Disk,
  path: string,
  identities: readonly string[],
  chunkBytes?: number,
): AsyncGenerator<Uint8Array> {
  const { decrypted, isWrongIdentity } = await import("../../platform/age.ts");
  const stored = storedBytes(disk, path, chunkBytes);
  try {
    const { value: first = new Uint8Array() } = await stored.next();
    const chunks = (async function* () {
      yield first;
      yield* stored;
    })();
    const isEncrypted = isEncryptedFile({ read: (at, length) => first.subarray(at, at + length) });
    yield* isEncrypted ? decrypted(chunks, identities) : chunks;
  } catch (cause) {
    if (cause instanceof DiskError || cause instanceof BucketFailure) throw cause;
    const problem = !isWrongIdentity(cause)
      ? `is corrupt: it cannot be decrypted (${errorText(cause)})`
      : identities.length === 0
        ? "is encrypted: set --identity to the file with a private key"
        : "is encrypted to other keys than those in --identity";
    throw new (isWrongIdentity(cause) ? OperatingError : CorruptFile)(`${path} ${problem}`, {
      cause,
    });
  } finally {
    await stored.return(undefined);
  }
}

/** Whether `plainFile` has anything to do. */
export function needsCopy(disk: Disk, path: string): boolean {
  if (isBucketUrl(path)) return true;
  using file = disk.open(resolve(path), "read");
  return isEncryptedFile(file) || readableCompression(file) !== undefined;
}

function readableCompression(file: DiskFile) {
  const name = compressionOf(file)?.name;
  return UNPACKED_FORMATS.find((each) => each === name);
}

/**
 * Downloads, decrypts and unpacks a snapshot. The caller closes the result.
 * @param create makes an empty file; it is called at most twice, and the last file is the result
 */
export async function plainFile(
  disk: Disk,
  path: string,
  identities: readonly string[],
  create: () => DiskFile,
): Promise<DiskFile> {
  let file = isBucketUrl(path) ? undefined : disk.open(resolve(path), "read");
  if (file === undefined || isEncryptedFile(file)) {
    file?.close();
    file = await filled(create(), plainBytes(disk, path, identities));
  }
  const format = readableCompression(file);
  if (format === undefined) return file;
  try {
    return await filled(create(), databaseOnly(unpacked(format, file)));
  } catch (cause) {
    if (cause instanceof DiskError) throw cause;
    throw new CorruptFile(`cannot unpack ${path} (${format}): ${errorText(cause)}`, { cause });
  } finally {
    file.close();
  }
}

async function filled(file: DiskFile, chunks: AsyncIterable<Uint8Array>): Promise<DiskFile> {
  try {
    let at = 0;
    for await (const chunk of chunks) {
      file.write(chunk, at);
      at += chunk.length;
    }
    return file;
  } catch (error) {
    file.close();
    throw error;
  }
}

/** A small file can unpack to any size, so other content is rejected at its first bytes. */
async function* databaseOnly(chunks: Promise<AsyncIterable<Uint8Array>>) {
  const { offset, bytes } = BOLT_MAGIC;
  let [head, size] = [Buffer.alloc(0), 0];
  for await (const chunk of await chunks) {
    const end = offset + bytes.length;
    if (head.length < end) head = Buffer.concat([head, chunk]);
    if (head.length >= end && !bytes.equals(head.subarray(offset, end)))
      throw new OperatingError("its content is not a snapshot");
    size += chunk.length;
    if (size > UNPACKED_BYTES_MAX)
      throw new OperatingError(`its content exceeds ${UNPACKED_BYTES_MAX / 1024 ** 3} GiB`);
    yield chunk;
  }
}

/** The path of a snapshot as a plain file: its own, or `copy`, which is then written. */
export async function plainSnapshot(
  disk: Disk,
  path: string,
  identities: readonly string[],
  copy: string,
): Promise<string> {
  if (!needsCopy(disk, path)) return resolve(path);
  const file = await plainFile(disk, path, identities, () => {
    // A decrypted file stays open while it is unpacked.
    disk.removeTree(copy);
    return disk.open(copy, "create-exclusive", FILE_MODE);
  });
  file.close();
  return copy;
}
