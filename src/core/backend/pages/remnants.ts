// SPDX-License-Identifier: Apache-2.0
//
// Rows of `key` that can still be made out in a corrupt page. Corruption seldom covers a whole page, but
// nothing says which of its bytes are wrong. So a remnant counts only with other evidence: its value lies
// on pages that match their checksums, or the caller has the same bytes from another source.

import { IS_LITTLE_ENDIAN as IS_LITTLE } from "../../../base/byte-order.ts";
import { compareBytes, equalBytes } from "../../../base/bytes.ts";
import { isRevisionKey, TOMBSTONE_BYTES } from "../../../base/revision-key.ts";
import { unlessUnreadable } from "../corruption.ts";
import {
  LMDB_HEADER_BYTES as HEADER_BYTES,
  NODE_FLAGS,
  NODE_HEADER_BYTES,
  NODE_KEY_SIZE,
  NODE_OVERFLOW,
  NODE_OVERFLOW_BYTES,
  PAGE_BYTES,
  PAGE_LOWER,
} from "./format.ts";
import type { Gap, SalvageReader } from "./salvage-reader.ts";

/** A larger size in a corrupt node is not read. */
const VALUE_BYTES_MAX = 64 * 1024 * 1024;

export interface Remnant {
  readonly revision: Uint8Array;
  /** Whether the page's header says that this is its last row, and how many it has. */
  readonly lastOf: number | undefined;
  /** The row's value, which may be followed by other bytes unless it is verified. */
  read(): { readonly bytes: Uint8Array; readonly isVerified: boolean };
  /** Whether the value begins with these bytes, or its pages match their checksums if it does. */
  beginsWith(bytes: Uint8Array): boolean;
}

export function remnantsIn(reader: SalvageReader, { kind, from, to, pages }: Gap): Remnant[] {
  if (kind === "branch") return [];
  if (kind === "value" && from !== undefined) {
    const place = { ...pages, start: HEADER_BYTES, end: pages.count * PAGE_BYTES };
    return [remnantAt(reader, from, place, undefined)];
  }
  const page = rawPages(reader, pages.first, 1);
  const view = new DataView(page.buffer, page.byteOffset, page.length);
  const found: Remnant[] = [];
  for (
    let node = HEADER_BYTES;
    node + NODE_HEADER_BYTES + TOMBSTONE_BYTES <= page.length;
    node += 2
  ) {
    const start = node + NODE_HEADER_BYTES + view.getUint16(node + NODE_KEY_SIZE, IS_LITTLE);
    const key = page.subarray(node + NODE_HEADER_BYTES, start);
    if (
      !isRevisionKey(key) ||
      (from && compareBytes(key, from) < 0) ||
      (to && compareBytes(key, to) >= 0)
    )
      continue;
    const size = view.getUint32(node, IS_LITTLE);
    let place = { ...pages, start, end: start + size };
    if (view.getUint16(node + NODE_FLAGS, IS_LITTLE) === NODE_OVERFLOW) {
      if (size > VALUE_BYTES_MAX || start + NODE_OVERFLOW_BYTES > page.length) continue;
      const [first, end] = [Number(view.getBigUint64(start, IS_LITTLE)), HEADER_BYTES + size];
      place = { first, count: Math.ceil(end / PAGE_BYTES), start: HEADER_BYTES, end };
    }
    const rows = view.getUint16(PAGE_LOWER, IS_LITTLE) / 2;
    const pointer = HEADER_BYTES + 2 * (rows - 1);
    const isLast =
      pointer + 2 <= page.length && HEADER_BYTES + view.getUint16(pointer, IS_LITTLE) === node;
    found.push(remnantAt(reader, key.slice(), place, isLast ? rows : undefined));
  }
  return found;
}

/** The bytes from `start` to `end` of consecutive pages. */
interface Place {
  readonly first: number;
  readonly count: number;
  readonly start: number;
  readonly end: number;
}

function remnantAt(
  reader: SalvageReader,
  revision: Uint8Array,
  { first, count, start, end }: Place,
  lastOf: number | undefined,
): Remnant {
  const matches = (pages: Uint8Array): boolean =>
    pages.length === count * PAGE_BYTES &&
    Array.from({ length: count }, (_, at) => at).every((at) =>
      reader.checksums.matches(first + at, pages.subarray(at * PAGE_BYTES, (at + 1) * PAGE_BYTES)),
    );
  return {
    revision,
    lastOf,
    read: () => {
      const pages = rawPages(reader, first, count);
      return { bytes: pages.subarray(start, end), isVerified: matches(pages) };
    },
    beginsWith: (bytes) => {
      const pages = rawPages(reader, first, count);
      if (start + bytes.length > Math.min(end, pages.length)) return false;
      if (equalBytes(pages.subarray(start, start + bytes.length), bytes)) return true;
      pages.set(bytes, start);
      return matches(pages);
    },
  };
}

/** A copy; shorter if the file ends, and empty if it cannot be read. */
function rawPages({ file }: SalvageReader, first: number, count: number): Uint8Array {
  const length = Math.min(count * PAGE_BYTES, file.size() - first * PAGE_BYTES);
  const bytes = new Uint8Array(Math.max(length, 0));
  const read = length > 0 ? unlessUnreadable(() => file.readInto(bytes, first * PAGE_BYTES)) : 0;
  return bytes.subarray(0, read ?? 0);
}
