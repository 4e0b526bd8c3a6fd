// SPDX-License-Identifier: Apache-2.0

import { resolve } from "node:path";
import { type Disk, DiskError } from "../../base/contracts/disk.ts";
import { errorText } from "../../base/error-text.ts";
import { FILE_MODE } from "../../base/file-modes.ts";
import { decrypted, isWrongIdentity } from "../../platform/age.ts";
import { isEncryptedFile } from "../database/database-file.ts";
import { OfflineError } from "../errors.ts";

const CHUNK_BYTES = 1024 * 1024;

/** The bytes of a file, decrypted if it is encrypted. */
export async function* plainBytes(
  disk: Disk,
  path: string,
  identities: readonly string[],
): AsyncGenerator<Uint8Array> {
  const file = disk.open(resolve(path), "read");
  function* chunks(): Generator<Uint8Array> {
    for (let at = 0; at < file.size(); at += CHUNK_BYTES) yield file.read(at, CHUNK_BYTES);
  }
  try {
    yield* isEncryptedFile(file) ? decrypted(chunks(), identities) : chunks();
  } catch (cause) {
    if (cause instanceof DiskError) throw cause;
    const problem = !isWrongIdentity(cause)
      ? `is corrupt: it cannot be decrypted (${errorText(cause)})`
      : identities.length === 0
        ? "is encrypted: set --identity to the file with a private key"
        : "is encrypted to other keys than those in --identity";
    throw new OfflineError(`${path} ${problem}`, { cause });
  } finally {
    file.close();
  }
}

/** The path of a snapshot in plain form: its own, or `copy`, which is then written. */
export async function plainSnapshot(
  disk: Disk,
  path: string,
  identities: readonly string[],
  copy: string,
): Promise<string> {
  const source = disk.open(resolve(path), "read");
  const isPlain = !isEncryptedFile(source);
  source.close();
  if (isPlain) return resolve(path);
  const file = disk.open(copy, "create-exclusive", FILE_MODE);
  try {
    let at = 0;
    for await (const chunk of plainBytes(disk, path, identities)) {
      file.write(chunk, at);
      at += chunk.length;
    }
    return copy;
  } finally {
    file.close();
  }
}
