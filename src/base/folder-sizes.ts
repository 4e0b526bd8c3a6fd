// SPDX-License-Identifier: Apache-2.0

import { compareBytes, copyBytes } from "./bytes.ts";

const SLASH = 0x2f;

/** The length of the part of a key that its row in a folder shows; undefined for all of it. */
export function folderCut(key: Uint8Array, prefixLength: number): number | undefined {
  // After a double slash, and at the very start, a name begins with a slash.
  const at = key.indexOf(SLASH, prefixLength + 1);
  return at === -1 ? undefined : at + 1;
}

/** Folders are named with so many levels where one number has to do, such as `/registry/pods/`. */
export const FOLDER_LEVELS = 2;

/** The length of the name of a key's folder with at most these levels; 0 if it is in none. */
export function folderLength(key: Uint8Array): number {
  let length = 0;
  for (let level = 0; level < FOLDER_LEVELS; level++) length = folderCut(key, length) ?? length;
  return length;
}

/** Whether a key is in a folder, named with its last slash. */
export function isIn(key: Uint8Array, folder: Uint8Array = key): boolean {
  return compareBytes(key.subarray(0, folder.length), folder) === 0;
}

/** The totals of the keys in a folder. */
export interface Size {
  readonly name: Uint8Array;
  keys: number;
  /** Bytes of names and values, without etcd's overhead. */
  bytes: number;
}

/** Counts sorted keys; keeps only the enclosing folders. */
export class FolderSizes {
  readonly #open: Size[];
  readonly #levelsMax: number;
  readonly #tell: (size: Size) => void;

  constructor(prefix: Uint8Array, levelsMax: number, tell: (size: Size) => void) {
    this.#open = [{ name: prefix, keys: 0, bytes: 0 }];
    this.#levelsMax = levelsMax;
    this.#tell = tell;
  }

  take(key: Uint8Array, valueBytes: number): void {
    this.enter(key);
    this.#last.keys++;
    this.#last.bytes += key.length + valueBytes;
  }

  /** Makes the folders around a name appear, even without keys. In the same order as `take`. */
  enter(key: Uint8Array): void {
    while (this.#open.length > 1 && !isIn(key, this.#last.name)) this.#close();
    while (this.#open.length <= this.#levelsMax) {
      const cut = folderCut(key, this.#last.name.length);
      if (cut === undefined) break;
      this.#open.push({ name: copyBytes(key.subarray(0, cut)), keys: 0, bytes: 0 });
    }
  }

  finish(): void {
    while (this.#open.length > 0) this.#close();
  }

  get #last(): Size {
    return this.#open.at(-1) as Size;
  }

  #close(): void {
    const done = this.#open.pop() as Size;
    this.#tell(done);
    const around = this.#open.at(-1);
    if (around === undefined) return;
    around.keys += done.keys;
    around.bytes += done.bytes;
  }
}
