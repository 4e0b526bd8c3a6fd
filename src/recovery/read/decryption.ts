// SPDX-License-Identifier: Apache-2.0

import { resolve } from "node:path";
import { isBucketUrl } from "../../base/bucket-url.ts";
import { type Disk, DiskError } from "../../base/contracts/disk.ts";
import { errorText } from "../../base/error-text.ts";
import { FILE_MODE } from "../../base/file-modes.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { BucketFailure, CorruptFile } from "../../store-conversion/errors.ts";
import { isEncryptedFile } from "../files/index.ts";

const CHUNK_BYTES = 1024 * 1024;

/** The bytes of a file, or of an object in a bucket. */
async function* storedBytes(disk: Disk, path: string): AsyncGenerator<Uint8Array> {
  if (isBucketUrl(path)) return yield* (await import("./bucket-listing.ts")).objectBytes(path);
  const file = disk.open(resolve(path), "read");
  try {
    for (let at = 0; at < file.size(); at += CHUNK_BYTES) yield file.read(at, CHUNK_BYTES);
  } finally {
    file.close();
  }
}

async function writeCopy(disk: Disk, path: string, chunks: AsyncIterable<Uint8Array>) {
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

/** The bytes of a file or an object, decrypted if it is encrypted. */
export async function* plainBytes(
  disk: Disk,
  path: string,
  identities: readonly string[],
): AsyncGenerator<Uint8Array> {
  const { decrypted, isWrongIdentity } = await import("../../platform/age.ts");
  const stored = storedBytes(disk, path);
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

/** The path of a snapshot as a plain file: its own, or `copy`, which is then written. */
export async function plainSnapshot(
  disk: Disk,
  path: string,
  identities: readonly string[],
  copy: string,
): Promise<string> {
  if (!isBucketUrl(path)) {
    const source = disk.open(resolve(path), "read");
    const isPlain = !isEncryptedFile(source);
    source.close();
    if (isPlain) return resolve(path);
  }
  await writeCopy(disk, copy, plainBytes(disk, path, identities));
  return copy;
}
