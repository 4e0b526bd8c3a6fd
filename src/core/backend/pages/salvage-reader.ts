// SPDX-License-Identifier: Apache-2.0
//
// Reads all that can be verified of a corrupt store. Other readers throw at the first bad page; this one
// reports the keys that the page stood for as a gap, and continues. Before it gives a page up:
//
// - A single flipped bit is found by trying each bit against the page's checksum.
// - The leaves below a corrupt branch of `key` are those that are neither reachable nor free.
// - If the pages that all tables depend on are lost, the state before the last transaction is read.

import { IS_LITTLE_ENDIAN as IS_LITTLE } from "../../../base/byte-order.ts";
import { compareBytes } from "../../../base/bytes.ts";
import { DiskError, type DiskFile } from "../../../base/contracts/disk.ts";
import { isRevisionKey } from "../../../base/revision-key.ts";
import { CorruptionError } from "../corruption.ts";
import { PageChecksums, verifiedFile } from "./checksums.ts";
import { FIRST_TREE_PAGE, PAGE_BYTES } from "./format.ts";
import { freeRuns } from "./free-list.ts";
import { type KeyRange, LeafReader, livePages } from "./leaves.ts";
import { type Meta, metaCopies, type Tree } from "./meta.ts";
import { ALL_KEYS, LmdbState } from "./state.ts";
import { storedState } from "./stored-state.ts";
import { type PageRun, type StoreBytes, TreePage } from "./tree-page.ts";

/**
 * A search takes 20 ms, and accepts a page with other corruption with a probability of 2^15 / 2^32.
 * So many searches therefore stay below 1 in 1000.
 */
const BIT_SEARCHES_MAX = 64;
const CACHED_PAGES = 256;

/** Keys of a table that cannot be read. */
export interface Gap extends KeyRange {
  /** With "value", the only key is `from`. */
  readonly kind: "branch" | "leaf" | "value";
  readonly pages: PageRun;
}

export interface SalvageVisitor {
  /** The bytes are valid only during the call. */
  row(key: Uint8Array, value: Uint8Array): void;
  gap(gap: Gap): void;
}

export class SalvageReader {
  /** The file as it is. */
  readonly file: DiskFile;
  readonly checksums: PageChecksums;
  /** The file with corrected bits; throws for a page that does not match its checksum. */
  readonly verified: StoreBytes;
  /** False if the state before the last transaction is read. */
  readonly isNewest: boolean;
  /** By page, the number of its flipped bit; -1 if it has other corruption. */
  readonly #bits = new Map<number, number>();
  readonly #leaves: LeafReader;
  readonly #state: LmdbState;
  #orphans: Orphan[] | undefined;

  /** Throws a `CorruptionError` if no list of tables is left. */
  constructor(file: DiskFile, { correctsBits } = { correctsBits: true }) {
    const { meta, checksums = new PageChecksums() } = storedState(anySize(file));
    this.file = file;
    this.checksums = checksums;
    const corrected = { ...anySize(file), readInto: this.#readCorrected };
    this.verified = verifiedFile(correctsBits ? corrected : anySize(file), checksums);
    this.#leaves = new LeafReader(this.verified, checksums, CACHED_PAGES);
    // A transaction leaves the state before it intact, and the WAL has the entries between the two.
    const before = metaCopies(anySize(file)).filter(
      (each) => each?.transaction === meta.transaction - 1,
    );
    const states = [meta, ...(before as Meta[])].flatMap(
      (each) => unlessUnreadable(() => new LmdbState(this.#leaves, each)) ?? [],
    );
    const hasPosition = ({ trees }: LmdbState): boolean =>
      unlessUnreadable(() => this.#leaves.walk(trees.get("meta") as Tree, ALL_KEYS, () => true)) ===
      true;
    this.#state = states.find(hasPosition) ?? states[0] ?? new LmdbState(this.#leaves, meta);
    this.isNewest = this.#state.meta === meta;
  }

  get correctedPages(): number[] {
    return [...this.#bits].filter(([, bit]) => bit >= 0).map(([page]) => page);
  }

  /** The number of rows that the table should have. */
  rows(table: string): number {
    return this.#state.trees.get(table)?.rows ?? 0;
  }

  /** Valid until the next call; undefined also if the row is in a gap. */
  get(table: string, key: Uint8Array): Uint8Array | undefined {
    const tree = this.#state.trees.get(table);
    return tree && unlessUnreadable(() => this.#leaves.get(tree, key));
  }

  /** Passes on the rows and the gaps of a table, in key order. */
  each(table: string, visitor: SalvageVisitor): void {
    const tree = this.#state.trees.get(table);
    this.#eachLeaf(
      tree,
      (leaf) => visitRows(leaf, visitor),
      (gap) => {
        const orphans = table === "key" && gap.kind === "branch" ? this.#orphansIn(gap) : [];
        if (orphans.length === 0) visitor.gap(gap);
        for (const { number } of orphans) visitRows(this.#load(number, 1) as TreePage, visitor);
      },
    );
  }

  #eachLeaf(
    tree: Tree | undefined,
    visit: (leaf: TreePage) => void,
    lose: (gap: Gap) => void,
  ): void {
    const descend = (number: number, height: number, { from, to }: KeyRange): void => {
      const page = this.#load(number, height);
      const kind = height === 1 ? "leaf" : "branch";
      const isUsable = page && (this.checksums.isComplete || isInOrder(page, { from, to }));
      if (!isUsable) return lose({ kind, from, to, pages: { first: number, count: 1 } });
      if (page.isLeaf) return visit(page);
      for (let at = 0; at < page.count; at++) {
        // A branch's first key is meaningless, and each other one is a lower bound of its subtree.
        const low = at === 0 ? from : page.key(at);
        const high = at + 1 === page.count ? to : page.key(at + 1);
        descend(page.child(at), height - 1, { from: low, to: high });
      }
    };
    if (tree?.root !== undefined) descend(tree.root, tree.depth, ALL_KEYS);
  }

  #load(number: number, height: number): TreePage | undefined {
    return unlessUnreadable(() => new TreePage(livePages(this.verified)).load(number, height));
  }

  #orphansIn({ from, to }: KeyRange): Orphan[] {
    this.#orphans ??= this.#findOrphans();
    return this.#orphans.filter(
      ({ first }) =>
        (!from || compareBytes(first, from) >= 0) && (!to || compareBytes(first, to) < 0),
    );
  }

  /** The unreachable leaves of `key` in key order; none unless they have exactly the missing rows. */
  #findOrphans(): Orphan[] {
    const { meta, trees } = this.#state;
    const isKnown = new Uint8Array(Math.min(meta.pages, Math.ceil(this.file.size() / PAGE_BYTES)));
    const know = ({ first, count }: PageRun): unknown => isKnown.fill(1, first, first + count);
    let missing = this.rows("key");
    for (const tree of [meta.free, meta.main, ...trees.values()]) {
      const visit = (leaf: TreePage): void => {
        isKnown[leaf.number] = 1;
        if (tree === trees.get("key")) missing -= leaf.count;
        for (let at = 0; tree === meta.free && at < leaf.count; at++) {
          const record = unlessUnreadable(() => leaf.value(at));
          for (const run of (record && freeRuns(record, IS_LITTLE)) ?? []) know(run);
        }
      };
      this.#eachLeaf(tree, visit, () => {});
    }
    const orphans: Orphan[] = [];
    const page = new TreePage(livePages(verifiedFile(this.file, this.checksums)));
    for (let number = FIRST_TREE_PAGE; number < isKnown.length; number++) {
      if (isKnown[number] === 1 || unlessUnreadable(() => page.load(number, 1)) === undefined)
        continue;
      if (!isRevisionKey(page.key(0))) continue;
      missing -= page.count;
      orphans.push({ number, first: page.key(0).slice() });
    }
    return missing === 0 ? orphans.sort((a, b) => compareBytes(a.first, b.first)) : [];
  }

  readonly #readCorrected = (target: Uint8Array, position: number): number => {
    const length = this.file.readInto(target, position);
    for (let at = 0; at + PAGE_BYTES <= length; at += PAGE_BYTES) {
      const [number, page] = [(position + at) / PAGE_BYTES, target.subarray(at, at + PAGE_BYTES)];
      if (this.checksums.checksumOf(number) === 0 || this.checksums.matches(number, page)) continue;
      if (!this.#bits.has(number) && this.#bits.size < BIT_SEARCHES_MAX)
        this.#bits.set(
          number,
          flippedBit(page, () => this.checksums.matches(number, page)),
        );
      const bit = this.#bits.get(number) ?? -1;
      if (bit >= 0) flip(page, bit);
    }
    return length;
  };
}

interface Orphan {
  readonly number: number;
  readonly first: Uint8Array;
}

function visitRows(leaf: TreePage, visitor: SalvageVisitor): void {
  for (let at = 0; at < leaf.count; at++) {
    const value = unlessUnreadable(() => leaf.borrowValue(at));
    const key = leaf.key(at);
    if (value !== undefined) visitor.row(key, value);
    else {
      const pages = unlessUnreadable(() => leaf.overflow(at)) ?? { first: 0, count: 0 };
      visitor.gap({ kind: "value", from: key, to: Uint8Array.of(...key, 0), pages });
    }
  }
}

/** A page without a checksum may have a wrong key, with which no store can be built. */
function isInOrder(page: TreePage, { from, to }: KeyRange): boolean {
  let before = from;
  for (let at = page.isLeaf ? 0 : 1; at < page.count; at++) {
    const key = page.key(at);
    if (before && compareBytes(before, key) >= (at === 0 ? 1 : 0)) return false;
    if (to && compareBytes(key, to) >= 0) return false;
    before = key;
  }
  return true;
}

/** The one bit without which the page is intact; -1 if there is none. The page is unchanged. */
function flippedBit(page: Uint8Array, isIntact: () => boolean): number {
  for (let bit = 0; bit < 8 * page.length; bit++) {
    flip(page, bit);
    const isFound = isIntact();
    flip(page, bit);
    if (isFound) return bit;
  }
  return -1;
}

function flip(page: Uint8Array, bit: number): void {
  page[bit >>> 3] = (page[bit >>> 3] as number) ^ (1 << (bit & 7));
}

/** A truncated file has lost only the pages beyond its end, not those that refer to them. */
function anySize(file: DiskFile): StoreBytes & Pick<DiskFile, "path"> {
  return {
    path: file.path,
    size: () => Number.MAX_SAFE_INTEGER,
    read: (position, length) =>
      unlessUnreadable(() => file.read(position, length)) ?? new Uint8Array(0),
    readInto: (target, position) => file.readInto(target, position),
  };
}

/** Undefined for a corrupt page, and for one that the disk cannot read. */
export function unlessUnreadable<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof CorruptionError || error instanceof DiskError) return undefined;
    throw error;
  }
}
