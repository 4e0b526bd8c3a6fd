// SPDX-License-Identifier: Apache-2.0
//
// Corrects a single flipped bit by trying each bit against the page's checksum. That takes 20 ms, and
// accepts a page with other corruption with a probability of 2^15 / 2^32. So it is used only where no
// other copy of the page can be had (ADR 54).

import { open } from "node:fs/promises";
import { join } from "node:path";
import { errorCode } from "../../../base/system-error.ts";
import { readChecksums } from "./checksum-file.ts";
import type { PageChecksums } from "./checksums.ts";
import { DATA_FILE, FIRST_TREE_PAGE, PAGE_BYTES } from "./format.ts";

/** The one bit without which the page matches its checksum; -1 if there is none. The page is unchanged. */
export function flippedBit(checksums: PageChecksums, number: number, page: Uint8Array): number {
  for (let bit = 0; bit < 8 * page.length; bit++) {
    flip(page, bit);
    const isFound = checksums.matches(number, page);
    flip(page, bit);
    if (isFound) return bit;
  }
  return -1;
}

export function flip(page: Uint8Array, bit: number): void {
  page[bit >>> 3] = (page[bit >>> 3] as number) ^ (1 << (bit & 7));
}

/**
 * Corrects a page in a store's file; false if it has no single flipped bit, or the disk fails. No
 * transaction may be open: LMDB could have copied the page with that bit, and the check of the
 * replaced pages after the commit would miss it.
 */
export async function correctPage(
  directory: string,
  number: number,
  checksums = readChecksums(directory),
): Promise<boolean> {
  if (number < FIRST_TREE_PAGE || !checksums?.checksumOf(number)) return false;
  try {
    const file = await open(join(directory, DATA_FILE), "r+");
    try {
      const page = new Uint8Array(PAGE_BYTES);
      const { bytesRead } = await file.read(page, 0, PAGE_BYTES, number * PAGE_BYTES);
      if (bytesRead < PAGE_BYTES || checksums.matches(number, page)) return false;
      const bit = flippedBit(checksums, number, page);
      if (bit < 0) return false;
      flip(page, bit);
      await file.write(page, bit >>> 3, 1, number * PAGE_BYTES + (bit >>> 3));
      await file.datasync();
      // With a stuck bit in the page cache's memory, the callers would repeat their work without end.
      await file.read(page, 0, PAGE_BYTES, number * PAGE_BYTES);
      return checksums.matches(number, page);
    } finally {
      await file.close();
    }
  } catch (error) {
    if (errorCode(error) === undefined) throw error;
    return false;
  }
}
