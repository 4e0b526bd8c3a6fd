// SPDX-License-Identifier: Apache-2.0

import { readFileSync } from "node:fs";
import { errorText } from "../base/error-text.ts";
import { systemErrorText } from "../base/system-error.ts";
import { encodingOf } from "../base/text-encoding.ts";

/** A text file as editors save it: UTF-8, or with a byte order mark also UTF-16. */
export function readTextFile(path: string): string {
  let bytes: Buffer;
  try {
    bytes = readFileSync(path);
  } catch (cause) {
    throw new Error(`open ${path}: ${systemErrorText(cause)}`, { cause });
  }
  const encoding = encodingOf(bytes);
  if (encoding === "utf-16be" && bytes.length % 2 === 0) bytes.swap16();
  return bytes.toString(encoding === "utf-8" ? "utf8" : "utf16le").replace(/^\uFEFF/, "");
}

/** What people write into JSON by mistake, as it looks without the valid strings. */
const SLIPS: readonly (readonly [pattern: RegExp, remedy: string])[] = [
  [/^\s*$/, "the file is empty"],
  [/^\s*```/, "remove the lines with ```"],
  [/['“”]/, 'use only plain double quotes (")'],
  [/\\/, "write each backslash twice"],
  [/(?:^|\s)(?:\/[/*]|#)/, "remove the comments"],
  [/,\s*[\]}]/, "remove the comma after the last item"],
];

/** @throws {Error} with the path and the cause, unless the file contains a JSON object */
export function readJsonObject(path: string): Readonly<Record<string, unknown>> {
  const text = readTextFile(path);
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (cause) {
    // The parser's message may quote the file, which may be a key or hold a password.
    const place = /\(line \d+ column \d+\)/.exec(errorText(cause))?.[0] ?? "";
    const bare = text.replace(/"(?:[^"\\\n]|\\["\\/bfnrtu])*"/g, '""');
    const slip = SLIPS.find(([pattern]) => pattern.test(bare))?.[1];
    const problem = `${path} is not valid JSON ${place}`.trimEnd();
    throw new Error(slip === undefined ? problem : `${problem}: ${slip}`, { cause });
  }
  if (typeof value !== "object" || value === null || Array.isArray(value)) {
    throw new Error(`${path} must contain a JSON object`);
  }
  return { ...value };
}
