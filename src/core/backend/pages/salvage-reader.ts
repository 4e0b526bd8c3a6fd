// SPDX-License-Identifier: Apache-2.0
//
// Reads all that can be verified of a corrupt store. Other readers throw at the first bad page; this one
// reports the keys that the page stood for as a gap, and continues. Before it gives a page up:
//
// - A single flipped bit is found by trying each bit against the page's checksum.
// - The leaves below a corrupt branch of `key` are those that are neither reachable nor free.
// - If the pages that all tables depend on are lost, the state before the last transaction is read.
// - If that state has lost them too, each table is one gap, and only `looseLeaves` has rows.

import { IS_LITTLE_ENDIAN as IS_LITTLE } from "../../../base/byte-order.ts";
import { compareBytes } from "../../../base/bytes.ts";
import type { DiskFile } from "../../../base/contracts/disk.ts";
import { isRevisionKey } from "../../../base/revision-key.ts";
import { unlessUnreadable } from "../corruption.ts";
import { PageChecksums, verifiedFile } from "./checksums.ts";
import { flip, flippedBit } from "./flipped-bit.ts";
import { PAGE_BYTES } from "./format.ts";
import { freeRuns } from "./free-list.ts";
import { type KeyRange, LeafReader, livePages } from "./leaves.ts";
import { type LooseLeaf, LooseLeaves } from "./loose-leaves.ts";
import { type Meta, metaCopies, type Tree } from "./meta.ts";
import { ALL_KEYS, LmdbState } from "./state.ts";
import { storedState } from "./stored-state.ts";
import { type PageRun, type StoreBytes, TreePage } from "./tree-page.ts";

/** So many searches accept a page with other corruption with a probability below 1 in 1000. */
const BIT_SEARCHES_MAX = 64;
const CACHED_PAGES = 256;
/** What the tables say about a page. */
const [UNKNOWN, REACHABLE, FREE] = [0, 1, 2];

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

export interface SalvageOptions {
  readonly correctsBits?: boolean;
  /** A row that fails this is a gap: its page may have had no checksum when it became corrupt. */
  readonly parses: (table: string, key: Uint8Array, value: Uint8Array) => boolean;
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
  readonly #parses: SalvageOptions["parses"];
  readonly #meta: Meta;
  /** Undefined if the list of tables is lost. */
  readonly #trees: ReadonlyMap<string, Tree> | undefined;
  /** Whether the table `key` lacks the rows of the last transaction, and no position says where a WAL has them. */
  readonly #isCutShort: boolean;
  #unreachable: Unreachable | undefined;

  /** Throws a `CorruptionError` if nothing identifies the file as a store. */
  constructor(file: DiskFile, { correctsBits = true, parses }: SalvageOptions) {
    this.#parses = parses;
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
    const state = states.find(hasPosition) ?? states[0];
    this.#meta = state?.meta ?? meta;
    this.#trees = state?.trees;
    this.isNewest = this.#meta === meta;
    this.#isCutShort = !this.isNewest && !states.some(hasPosition);
  }

  get hasTables(): boolean {
    return this.#trees !== undefined;
  }

  get correctedPages(): number[] {
    return [...this.#bits].filter(([, bit]) => bit >= 0).map(([page]) => page);
  }

  /** The number of rows that the table should have; infinite if that is unknown. */
  rows(table: string): number {
    if (!this.#trees || (table === "key" && this.#isCutShort)) return Number.POSITIVE_INFINITY;
    return this.#trees.get(table)?.rows ?? 0;
  }

  /** Valid until the next call; undefined also if the row is in a gap. */
  get(table: string, key: Uint8Array): Uint8Array | undefined {
    const tree = this.#trees?.get(table);
    const value = tree && unlessUnreadable(() => this.#leaves.get(tree, key));
    return value && this.#parses(table, key, value) ? value : undefined;
  }

  /** Passes on the rows and the gaps of a table, in key order. */
  each(table: string, visitor: SalvageVisitor): void {
    let rest: KeyRange | undefined = ALL_KEYS;
    const visitLeaf = (leaf: TreePage): void => {
      visitRows(leaf, visitor, (key, value) => this.#parses(table, key, value));
      rest = { from: Uint8Array.of(...leaf.key(leaf.count - 1), 0), to: undefined };
    };
    this.#eachLeaf(this.#trees?.get(table), visitLeaf, (gap) => {
      const orphans = table === "key" && gap.kind === "branch" ? this.#orphansIn(gap) : [];
      rest = undefined;
      if (orphans.length === 0) visitor.gap(gap);
      for (const { number } of orphans) visitLeaf(this.#load(number, 1) as TreePage);
    });
    if (rest && !Number.isFinite(this.rows(table)))
      visitor.gap({ ...rest, kind: "branch", pages: { first: 0, count: 0 } });
  }

  /** The intact leaves that no table leads to, free ones included. */
  get looseLeaves(): LooseLeaves {
    this.#unreachable ??= this.#findUnreachable();
    return this.#unreachable.leaves;
  }

  /** All intact leaves, for the salvage of another member's store. */
  allLeaves(isLater: boolean): LooseLeaves {
    return this.#leavesExcept(() => false, isLater ? -1 : this.#meta.transaction);
  }

  /** Bits are not corrected: the searches would be spent on free pages. */
  #leavesExcept(isSkipped: (page: number) => boolean, transaction: number): LooseLeaves {
    return new LooseLeaves(verifiedFile(this.file, this.checksums), transaction, isSkipped);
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

  #orphansIn({ from, to }: KeyRange): LooseLeaf[] {
    this.#unreachable ??= this.#findUnreachable();
    return this.#unreachable.orphans.filter(
      ({ firstKey }) =>
        (!from || compareBytes(firstKey, from) >= 0) && (!to || compareBytes(firstKey, to) < 0),
    );
  }

  #findUnreachable(): Unreachable {
    const { free, main } = this.#meta;
    const pages = new Uint8Array(Math.ceil(this.file.size() / PAGE_BYTES));
    const note = (run: PageRun | undefined, use: number): unknown =>
      run && pages.fill(use, run.first, run.first + run.count);
    let [missingRows, missingRecords] = [this.rows("key"), free.rows];
    for (const tree of [free, main, ...(this.#trees?.values() ?? [])]) {
      const visit = (leaf: TreePage): void => {
        pages[leaf.number] = REACHABLE;
        if (tree === this.#trees?.get("key")) missingRows -= leaf.count;
        for (let at = 0; at < leaf.count; at++) {
          note(
            unlessUnreadable(() => leaf.overflow(at)),
            REACHABLE,
          );
          const record = tree === free ? unlessUnreadable(() => leaf.value(at)) : undefined;
          const runs = record && freeRuns(record, IS_LITTLE);
          if (runs !== undefined) missingRecords--;
          for (const run of runs ?? []) note(run, FREE);
        }
      };
      this.#eachLeaf(tree, visit, () => {});
    }
    const transaction = this.#meta.transaction + (this.#isCutShort ? 1 : 0);
    const leaves = this.#leavesExcept((page) => pages[page] === REACHABLE, transaction);
    const orphans = leaves.all
      .filter(({ number, isLater }) => pages[number] === UNKNOWN && !isLater)
      .filter(({ firstKey }) => isRevisionKey(firstKey))
      .sort((a, b) => compareBytes(a.firstKey, b.firstKey));
    // With a part of the free list, the rows of free leaves could add up to those that are lost.
    const isExact =
      missingRecords === 0 && orphans.reduce((sum, { rows }) => sum + rows, 0) === missingRows;
    return { leaves, orphans: isExact ? orphans : [] };
  }

  readonly #readCorrected = (target: Uint8Array, position: number): number => {
    const length = this.file.readInto(target, position);
    for (let at = 0; at + PAGE_BYTES <= length; at += PAGE_BYTES) {
      const [number, page] = [(position + at) / PAGE_BYTES, target.subarray(at, at + PAGE_BYTES)];
      if (this.checksums.checksumOf(number) === 0 || this.checksums.matches(number, page)) continue;
      if (!this.#bits.has(number) && this.#bits.size < BIT_SEARCHES_MAX)
        this.#bits.set(number, flippedBit(this.checksums, number, page));
      const bit = this.#bits.get(number) ?? -1;
      if (bit >= 0) flip(page, bit);
    }
    return length;
  };
}

interface Unreachable {
  readonly leaves: LooseLeaves;
  /** Those of `key` that are in use, in key order; none unless they have exactly its missing rows. */
  readonly orphans: readonly LooseLeaf[];
}

function visitRows(
  leaf: TreePage,
  visitor: SalvageVisitor,
  parses: (key: Uint8Array, value: Uint8Array) => boolean,
): void {
  for (let at = 0; at < leaf.count; at++) {
    const value = unlessUnreadable(() => leaf.borrowValue(at));
    const key = leaf.key(at);
    if (value !== undefined && parses(key, value)) visitor.row(key, value);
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
