// SPDX-License-Identifier: Apache-2.0

import type { Disk } from "../../base/contracts/disk.ts";

/**
 * Notices segments that are cut short, without reading them. No file records the size of a segment, and
 * an encrypted one cannot be verified, so this compares with the size that was written or first seen.
 */
export class SegmentSizes {
  /** By path: the segments of the last call of `uncut`, and those that were written since. */
  #bytes = new Map<string, number>();

  wrote(path: string, bytes: number): void {
    this.#bytes.set(path, bytes);
  }

  /** The segments that are not empty and have not shrunk. The sizes of all others are forgotten. */
  uncut<File extends { readonly path: string }>(disk: Disk, segments: readonly File[]): File[] {
    const known = this.#bytes;
    this.#bytes = new Map();
    return segments.filter(({ path }) => {
      const expected = known.get(path) ?? 1;
      // A file that was moved away after the listing is judged by the next listing.
      const bytes = disk.stat(path)?.size ?? expected;
      this.#bytes.set(path, Math.max(bytes, expected));
      return bytes >= expected;
    });
  }
}
