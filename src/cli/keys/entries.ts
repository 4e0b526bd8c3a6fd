// SPDX-License-Identifier: Apache-2.0

import { folderCut, isIn } from "../../base/folder-sizes.ts";
import type { KeyRange } from "../../base/key-range.ts";
import type { KeySource } from "../../recovery/history/key-source.ts";

/** A key, or a folder: all keys with the same prefix up to a slash. */
export interface Entry {
  /** The full name; for a folder including its slash. */
  readonly name: Uint8Array;
  readonly isFolder: boolean;
  /** The folder that contains it. */
  readonly parent: Uint8Array;
  /** 1 for entries directly below the prefix. */
  readonly level: number;
}

export interface Listing {
  readonly prefix: Uint8Array;
  readonly range: KeyRange;
  /** Deeper entries are left out. */
  readonly levelsMax: number;
}

/**
 * The entries below a prefix, each folder before its contents. All names are read: to skip folders,
 * a member would count the remaining keys for each of them.
 */
export async function* entries(source: KeySource, listing: Listing): AsyncGenerator<Entry> {
  const { prefix, range, levelsMax } = listing;
  // The folders that contain the last key.
  const open: Uint8Array[] = [];
  for await (const kvs of source.pieces(range, true)) {
    for (const { key } of kvs) {
      while (open.length > 0 && !isIn(key, open.at(-1))) open.pop();
      while (open.length < levelsMax) {
        const parent = open.at(-1) ?? prefix;
        const cut = folderCut(key, parent.length);
        const level = open.length + 1;
        if (cut === undefined) {
          yield { name: key, isFolder: false, parent, level };
          break;
        }
        const name = key.slice(0, cut);
        yield { name, isFolder: true, parent, level };
        open.push(name);
      }
    }
  }
}

/** Whether each entry is the last one in its folder: one bit each, in the order of `entries`. */
export class LastEntries {
  #bits = new Uint8Array(1 << 10);
  #count = 0;
  /** The newest entry of the open folder on each level. */
  readonly #newest: number[] = [];

  static async of(source: KeySource, listing: Listing): Promise<LastEntries> {
    const last = new LastEntries();
    for await (const { level } of entries(source, listing)) last.#take(level);
    return last;
  }

  /** An entry follows an earlier one on the same level if there is no higher one in between. */
  #take(level: number): void {
    const before = this.#newest[level - 1];
    if (before !== undefined) this.#setFollowed(before);
    this.#newest.length = level - 1;
    this.#newest.push(this.#count++);
  }

  #setFollowed(at: number): void {
    if (at >> 3 >= this.#bits.length) {
      const larger = new Uint8Array(Math.max(this.#bits.length * 2, (at >> 3) + 1));
      larger.set(this.#bits);
      this.#bits = larger;
    }
    this.#bits[at >> 3] = (this.#bits[at >> 3] ?? 0) | (1 << (at & 7));
  }

  has(at: number): boolean {
    return ((this.#bits[at >> 3] ?? 0) & (1 << (at & 7))) === 0;
  }
}
