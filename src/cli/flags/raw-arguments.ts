// SPDX-License-Identifier: Apache-2.0

import { readFileSync } from "node:fs";
import { type ByteText, decodeBytes } from "../../base/byte-text.ts";

/**
 * The words of the command line with undecodable bytes preserved. Node has already replaced them by
 * U+FFFD, so the raw words are read from the system if possible.
 */
export function rawArguments(words: readonly string[]): readonly ByteText[] {
  if (!words.some((word) => word.includes("\ufffd"))) return words;
  try {
    const raw = readFileSync("/proc/self/cmdline");
    const all: ByteText[] = [];
    let start = 0;
    for (let end = raw.indexOf(0); end !== -1; end = raw.indexOf(0, start)) {
      all.push(decodeBytes(raw.subarray(start, end)));
      start = end + 1;
    }
    return all.slice(all.length - words.length);
  } catch {
    // There is no /proc on this system: use Node's words.
    return words;
  }
}
