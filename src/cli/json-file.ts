// SPDX-License-Identifier: Apache-2.0

import { errorText } from "../base/error-text.ts";
import { readLimitedFile } from "../base/limited-file.ts";
import { systemErrorText } from "../base/system-error.ts";
import { fileText } from "../base/text-encoding.ts";

/** A text file as editors save it: UTF-8, or with a byte order mark also UTF-16. */
export function readTextFile(path: string): string {
  try {
    return fileText(readLimitedFile(path));
  } catch (cause) {
    throw new Error(`open ${path}: ${systemErrorText(cause)}`, { cause });
  }
}

/** @throws {Error} with the path and the cause, unless the file contains a JSON object */
export function readJsonObject(path: string): Readonly<Record<string, unknown>> {
  const text = readTextFile(path);
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (cause) {
    // The parser's message may quote the file, which may be a key or hold a password.
    const place = /\(line \d+ column \d+\)/.exec(errorText(cause))?.[0] ?? "";
    throw new Error(`${path} is not valid JSON ${place}`.trimEnd(), { cause });
  }
  if (typeof value !== "object" || value === null || Array.isArray(value)) {
    throw new Error(`${path} must contain a JSON object`);
  }
  return { ...value };
}
