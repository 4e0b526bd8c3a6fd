// SPDX-License-Identifier: Apache-2.0

import { resolve } from "node:path";
import type { Disk } from "../../base/contracts/disk.ts";
import { encodingOf } from "../../base/text-encoding.ts";
import { ageKeyKind } from "../../platform/age-keys.ts";
import { describeFailure } from "../describe-failure.ts";
import { OfflineError } from "../errors.ts";

const FILE_BYTES_MAX = 1024 * 1024;

/** The private keys in an identity file of age; none for an empty path. Errors never quote it. */
export function readIdentities(disk: Disk, path: string): string[] {
  if (path === "") return [];
  const lines = textOf(disk, path).split(/[\r\n]+/);
  const keys = lines.map((line) => line.trim()).filter((line) => /^[^#]/.test(line));
  if (keys.length > 0 && keys.every((key) => ageKeyKind(key) === "private")) return keys;
  const isLocked = /^(age-encryption\.org|-----BEGIN AGE)/.test(keys[0] ?? "");
  const cause = isLocked
    ? "it is encrypted; decrypt it with age -d first"
    : keys.some((key) => ageKeyKind(key) === "public")
      ? "it has a public key; use the file that age-keygen wrote"
      : "each line must be a comment or a key that starts with AGE-SECRET-KEY-1";
  throw new OfflineError(`${path} is not an identity file of age: ${cause}`);
}

function textOf(disk: Disk, path: string): string {
  try {
    const file = disk.open(resolve(path), "read");
    try {
      const bytes = file.read(0, FILE_BYTES_MAX);
      return new TextDecoder(encodingOf(bytes)).decode(bytes);
    } finally {
      file.close();
    }
  } catch (cause) {
    throw describeFailure(cause, [[resolve(path), path]]);
  }
}
