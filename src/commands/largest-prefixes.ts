// SPDX-License-Identifier: Apache-2.0

import { binaryString } from "../base/binary-string.ts";
import { FOLDER_LEVELS, folderLength } from "../base/folder-sizes.ts";
import type { KeyRange } from "../base/key-range.ts";
import { LargestSums } from "../base/largest-sums.ts";
import { escapeForTerminal } from "../base/terminal-text.ts";
import type { KeySource } from "../recovery/history/key-source.ts";

const SHOWN = 5;
/** Beyond this many folders, the smaller half is forgotten. */
const COUNTED_MAX = 100_000;

/** The folders of up to {@link FOLDER_LEVELS} levels with the most bytes, history included. */
export async function largestPrefixes(source: KeySource, range: KeyRange) {
  const sizes = new LargestSums(COUNTED_MAX);
  const add = (key: Uint8Array, bytes: number): void =>
    sizes.add(binaryString(key.subarray(0, folderLength(key))), bytes);
  for await (const kvs of source.pieces(range))
    for (const { key, value } of kvs) add(key, key.length + value.length);
  for await (const { key, bytes } of source.superseded(range)) add(key, bytes);
  return sizes.largest(SHOWN).map(([name, bytes]) => ({
    prefix: escapeForTerminal(Buffer.from(name, "latin1")),
    bytes,
  }));
}
