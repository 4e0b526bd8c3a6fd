// SPDX-License-Identifier: Apache-2.0

import { compareBytes } from "../../base/bytes.ts";
import { folderCut } from "../../base/folder-sizes.ts";
import { behind, prefixEnd } from "../../base/key-range.ts";
import type { Access, KeyRange } from "../access.ts";
import { readNames } from "./key-folder.ts";

const PAGE_KEYS = 10_000;

export interface Search {
  readonly text: string;
  /** Ranges to search, one after another. */
  readonly ranges: readonly KeyRange[];
  /** The start of the search, which wraps around at the end. */
  readonly from: Uint8Array;
  /** The current folder: a match in its own name is ignored. */
  readonly prefix: Uint8Array;
  readonly signal: AbortSignal;
  /** Called with the number of names read. */
  readonly onProgress: (count: number) => void;
}

/**
 * The next key or folder whose name contains a text, by its full name; undefined if there is none.
 * Names are read in pages, all at one revision.
 */
export async function searchKeys(access: Access, search: Search): Promise<Uint8Array | undefined> {
  const wanted = Buffer.from(search.text);
  let count = 0;
  let revision = 0;
  for (const range of inOrder(search.ranges, search.from)) {
    for (let at = range.key; ;) {
      const request = { key: at, rangeEnd: range.rangeEnd, limit: PAGE_KEYS, revision };
      const { kvs, header } = await readNames(access, request);
      if (search.signal.aborted) return undefined;
      revision ||= header?.revision ?? 0;
      for (const { key } of kvs) {
        const found = matchIn(Buffer.from(key), wanted, search.prefix);
        if (found !== undefined) return found;
      }
      count += kvs.length;
      search.onProgress(count);
      const last = kvs.at(-1);
      if (last === undefined || kvs.length < PAGE_KEYS) break;
      at = behind(last.key);
    }
  }
  return undefined;
}

/** The key, or the folder in whose name the match ends. */
function matchIn(key: Buffer, wanted: Buffer, prefix: Uint8Array): Uint8Array | undefined {
  const isBelow = key.length >= prefix.length && key.subarray(0, prefix.length).equals(prefix);
  const at = key.indexOf(wanted, isBelow ? Math.max(prefix.length - wanted.length + 1, 0) : 0);
  if (at === -1) return undefined;
  const cut = folderCut(key, Math.max(at + wanted.length - 2, 0));
  return cut === undefined ? key : key.subarray(0, cut);
}

/** The ranges from a key on, then the part before it. */
function inOrder(ranges: readonly KeyRange[], from: Uint8Array): KeyRange[] {
  const isOpen = ({ rangeEnd }: KeyRange): boolean => rangeEnd.length === 1 && rangeEnd[0] === 0;
  const after = ranges
    .filter((range) => isOpen(range) || compareBytes(range.rangeEnd, from) > 0)
    .map((range) => (compareBytes(range.key, from) < 0 ? { ...range, key: from } : range));
  const before = ranges
    .filter(({ key }) => compareBytes(key, from) < 0)
    .map((range) =>
      isOpen(range) || compareBytes(range.rangeEnd, from) > 0
        ? { ...range, rangeEnd: from }
        : range,
    );
  return [...after, ...before];
}

/** Where to continue after a match. */
export function behindMatch(key: Uint8Array, isFolder: boolean): Uint8Array {
  return isFolder ? prefixEnd(key) : behind(key);
}
