// SPDX-License-Identifier: Apache-2.0

import { resolve } from "node:path";
import { isBucketUrl } from "../../base/bucket-url.ts";
import { type Disk, DiskError } from "../../base/contracts/disk.ts";
import { errorText } from "../../base/error-text.ts";
import { isEncryptedFile } from "../database/database-file.ts";
import { BucketFailure, CorruptFile, OfflineError } from "../errors.ts";
import { storedBytes, writeCopy } from "./stored-bytes.ts";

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
    throw new (isWrongIdentity(cause) ? OfflineError : CorruptFile)(`${path} ${problem}`, {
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
