// SPDX-License-Identifier: Apache-2.0
//
// Brings pages into the kernel's cache with asynchronous reads, so that the main thread does not wait
// for the disk when it reads them. No transaction is held, so a page may be reused meanwhile. That
// does no harm: nothing that is read here is served, and the parser rejects what is not a page.

import { EMPTY_BYTES } from "../../../base/bytes.ts";
import { READ_AHEAD_BYTES_MAX, READ_AHEAD_READS_MAX } from "../limits.ts";
import { PAGE_BYTES } from "./format.ts";
import { livePages } from "./leaves.ts";
import type { Tree } from "./meta.ts";
import { type PageRun, TreePage } from "./tree-page.ts";

/** Fills `target` from a position of the store's file, off the main thread. */
export type AsyncRead = (target: Uint8Array, position: number) => Promise<unknown>;

/** For a page whose `bytes` are filled before `load`. */
const ALREADY_READ = livePages({ readInto: (target) => target.length, size: () => 0 });

/** One use of `Backend.readAhead`. */
export class PageReadAhead {
  readonly #read: AsyncRead;
  readonly #tree: Tree;
  readonly #pages = new Map<number, Promise<TreePage>>();
  #bytesLeft = READ_AHEAD_BYTES_MAX;
  /** The target of all values, which nothing uses. A buffer for each would cause full garbage collections. */
  #values: Uint8Array = EMPTY_BYTES;

  constructor(read: AsyncRead, tree: Tree) {
    this.#read = read;
    this.#tree = tree;
  }

  /** Reads the value of each key, and the leaves of about `following` rows after it. */
  async run(keys: readonly Uint8Array[], following: number): Promise<void> {
    const { root, depth, rows, pages } = this.#tree;
    if (root === undefined) return;
    const leaves = following === 0 ? 1 : 2 + Math.ceil((following * pages) / rows);
    await this.#each(keys, (key) => this.#descend(root, depth, key, leaves));
  }

  /** Reads so many leaves from the key's on, or from the first one; returns how many there were. */
  async #descend(
    number: number,
    height: number,
    key: Uint8Array | undefined,
    leaves: number,
  ): Promise<number> {
    const page = await this.#page(number, height);
    const first = key === undefined ? 0 : page.find(key);
    if (page.isLeaf) {
      const run = key === undefined || first < 0 ? undefined : page.overflow(first);
      if (run !== undefined) await this.#readValue(run);
      return 1;
    }
    const count = Math.min(leaves, page.count - first);
    const nodes = Array.from({ length: count }, (_, step) => first + step);
    const below = (at: number, left: number): Promise<number> =>
      this.#descend(page.child(at), height - 1, at === first ? key : undefined, left);
    if (height === 2) return this.#each(nodes, (at) => below(at, 1)).then(() => count);
    let read = 0;
    for (const at of nodes) if (read < leaves) read += await below(at, leaves - read);
    return read;
  }

  async #each<T>(items: readonly T[], visit: (item: T) => Promise<unknown>): Promise<void> {
    const left = items.values();
    const lane = async (): Promise<void> => {
      for (const item of left) await visit(item);
    };
    await Promise.all(Array.from({ length: READ_AHEAD_READS_MAX }, lane));
  }

  #page(number: number, height: number): Promise<TreePage> {
    const page = this.#pages.get(number) ?? this.#load(number, height);
    this.#pages.set(number, page);
    return page;
  }

  async #load(number: number, height: number): Promise<TreePage> {
    const page = new TreePage(ALREADY_READ);
    await this.#read(page.bytes.subarray(0, this.#take(1)), number * PAGE_BYTES);
    return page.load(number, height);
  }

  #readValue({ first, count }: PageRun): Promise<unknown> {
    const length = this.#take(count);
    if (length > this.#values.length) this.#values = Buffer.allocUnsafeSlow(length);
    return this.#read(this.#values.subarray(0, length), first * PAGE_BYTES);
  }

  /** The bytes that may still be read of so many pages. */
  #take(pages: number): number {
    const length = Math.min(pages * PAGE_BYTES, this.#bytesLeft);
    if (length === 0) throw new Error("enough was read ahead");
    this.#bytesLeft -= length;
    return length;
  }
}
