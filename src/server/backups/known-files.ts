// SPDX-License-Identifier: Apache-2.0
//
// A file expires days after the WAL has lost the entry that showed it to be the member's own, so the
// member remembers the names. The file format is 8 bytes for each: 48 bits of its SHA-256, as a double.

import { hash } from "node:crypto";
import { type Disk, DiskError, type DiskFile } from "../../base/contracts/disk.ts";
import { FILE_MODE } from "../../base/file-modes.ts";

/** 8 MiB, or 38 days of three busy members. Further files stay unknown, and are not deleted. */
const NAMES_MAX = 1_000_000;
/** New names are kept in a set, which needs several times the memory, until there are this many. */
const ADDED_MAX = 20_000;
const KEY_BYTES = Float64Array.BYTES_PER_ELEMENT;

/** A durable set of names. Losing a name only keeps its file. Blocks on the disk. */
export class KnownFiles {
  readonly #disk: Disk;
  readonly #path: string;
  #sorted: Float64Array = new Float64Array();
  /** For each of `#sorted`, whether it was looked up since `forgetUnused`. */
  #isUsed = new Uint8Array();
  readonly #added = new Set<number>();
  #isLossy = false;

  constructor(disk: Disk, path: string) {
    this.#disk = disk;
    this.#path = path;
    if (disk.stat(path) === undefined) return;
    this.#withFile(path, "read", (file) => {
      this.#sorted = new Float64Array(Math.min(Math.floor(file.size() / KEY_BYTES), NAMES_MAX));
      file.readInto(new Uint8Array(this.#sorted.buffer), 0);
    });
    this.#isUsed = new Uint8Array(this.#sorted.sort().length);
  }

  /** Whether a name that is missing was never added. */
  get isComplete(): boolean {
    return !this.#isLossy && this.#count < NAMES_MAX;
  }

  get #count(): number {
    return this.#sorted.length + this.#added.size;
  }

  has(name: string): boolean {
    return this.#hasKey(keyOf(name));
  }

  add(names: readonly string[]): void {
    const unknown = new Set(names.map(keyOf).filter((key) => !this.#hasKey(key)));
    const keys = Float64Array.from(unknown).subarray(0, Math.max(NAMES_MAX - this.#count, 0));
    if (keys.length === 0) return;
    for (const key of keys) this.#added.add(key);
    this.#withFile(this.#path, this.#disk.stat(this.#path) ? "write" : "create", (file) =>
      file.write(bytesOf(keys), file.size() - (file.size() % KEY_BYTES)),
    );
    if (this.#added.size >= ADDED_MAX) this.#merge(this.#sorted, 1);
  }

  /** Keeps the names that were added or looked up since the last call. */
  forgetUnused(): void {
    const used = this.#sorted.filter((_, at) => this.#isUsed[at]);
    const isUnchanged = used.length === this.#sorted.length;
    this.#merge(used, 0);
    if (isUnchanged) return;
    const temporary = `${this.#path}.tmp`;
    this.#withFile(temporary, "create", (file) => {
      file.write(bytesOf(this.#sorted), 0);
      file.datasyncNow();
      this.#disk.rename(temporary, this.#path);
    });
  }

  #hasKey(key: number): boolean {
    let [low, high] = [0, this.#sorted.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#sorted[middle] ?? 0) < key) low = middle + 1;
      else high = middle;
    }
    if (this.#sorted[low] !== key) return this.#added.has(key);
    this.#isUsed[low] = 1;
    return true;
  }

  #merge(kept: Float64Array, isUsed: 0 | 1): void {
    this.#sorted = new Float64Array(kept.length + this.#added.size);
    this.#sorted.set(kept);
    this.#sorted.set([...this.#added], kept.length);
    this.#isUsed = new Uint8Array(this.#sorted.sort().length).fill(isUsed);
    this.#added.clear();
  }

  /** A full or failing data volume must not stop the backups. */
  #withFile(path: string, mode: "read" | "write" | "create", use: (file: DiskFile) => void): void {
    try {
      const file = this.#disk.open(path, mode, FILE_MODE);
      try {
        use(file);
      } finally {
        file.close();
      }
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.#isLossy = true;
    }
  }
}

function keyOf(name: string): number {
  return hash("sha256", name, "buffer").readUIntBE(0, 6);
}

function bytesOf(keys: Float64Array): Uint8Array {
  return new Uint8Array(keys.buffer, keys.byteOffset, keys.byteLength);
}
