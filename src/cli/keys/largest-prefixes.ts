// SPDX-License-Identifier: Apache-2.0

import { binaryString } from "../../base/binary-string.ts";
import { FOLDER_LEVELS, folderLength } from "../../base/folder-sizes.ts";
import { escapeForTerminal } from "../../base/terminal-text.ts";
import type { KeyRange } from "../key-range.ts";
import type { KeySource } from "./key-source.ts";

const SHOWN = 5;
/** Beyond this many folders, the smaller half is forgotten. */
const COUNTED_MAX = 100_000;

/** The folders of up to {@link FOLDER_LEVELS} levels with the most bytes, history included. */
export async function largestPrefixes(source: KeySource, range: KeyRange) {
  let sizes = new Map<string, number>();
  const ranked = (count: number) => [...sizes].sort(([, a], [, b]) => b - a).slice(0, count);
  const add = (key: Uint8Array, bytes: number): void => {
    const name = binaryString(key.subarray(0, folderLength(key)));
    sizes.set(name, (sizes.get(name) ?? 0) + bytes);
    if (sizes.size > COUNTED_MAX) sizes = new Map(ranked(COUNTED_MAX / 2));
  };
  for await (const kvs of source.pieces(range))
    for (const { key, value } of kvs) add(key, key.length + value.length);
  for await (const { key, bytes } of source.superseded(range)) add(key, bytes);
  return ranked(SHOWN).map(([name, bytes]) => ({
    prefix: escapeForTerminal(Buffer.from(name, "latin1")),
    bytes,
  }));
}
