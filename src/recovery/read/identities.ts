// SPDX-License-Identifier: Apache-2.0

import { readLimitedFile } from "../../base/limited-file.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { systemErrorText } from "../../base/system-error.ts";
import { fileText } from "../../base/text-encoding.ts";
import { ageKeyKind } from "../../platform/age-keys.ts";

const STDIN = ["-", "/dev/stdin"];

/** The private keys in an identity file of age; none for an empty path. Errors never quote it. */
export function readIdentities(path: string): string[] {
  if (path === "") return [];
  const lines = textOf(path).split(/[\r\n]+/);
  const keys = lines.map((line) => line.trim()).filter((line) => /^[^#]/.test(line));
  if (keys.length > 0 && keys.every((key) => ageKeyKind(key) === "private")) return keys;
  const isLocked = /^(age-encryption\.org|-----BEGIN AGE)/.test(keys[0] ?? "");
  if (keys.length === 0)
    throw new OperatingError(`${path} is not an identity file of age: it has no key`);
  const cause = isLocked
    ? "it is encrypted; decrypt it with age -d first"
    : keys.some((key) => ageKeyKind(key) === "public")
      ? "it has a public key; use the file that age-keygen wrote"
      : "each line must be a comment or a key that starts with AGE-SECRET-KEY-1";
  throw new OperatingError(`${path} is not an identity file of age: ${cause}`);
}

function textOf(path: string): string {
  try {
    // A socket, as ssh may pass, cannot be opened by its path.
    return fileText(readLimitedFile(STDIN.includes(path) ? 0 : path));
  } catch (cause) {
    throw new OperatingError(`cannot read --identity ${path}: ${systemErrorText(cause)}`, {
      cause,
    });
  }
}
