// SPDX-License-Identifier: Apache-2.0

import { EMPTY_BYTES, equalBytes } from "../../base/bytes.ts";
import { prefixEnd } from "../../base/key-range.ts";
import type { Access, KeyRange } from "../access.ts";
import { ListCursor } from "../list-cursor.ts";
import { type Row, row, type Size } from "../row.ts";
import type { Key } from "../terminal/keys.ts";
import { bytesText, countText, escapeForTerminal, fitLeft, fitRight } from "../text.ts";
import { FolderCounts } from "./folder-counts.ts";
import { KeyFolder, type KeyRow, ROWS_MAX } from "./key-folder.ts";
import { KeySizes } from "./key-sizes.ts";

const MARK_WIDTH = 3;
const SIZE_WIDTH = 9;
const FACTS_WIDTH = 24;

const ORDERS = ["by name", "most keys first", "last changed first", "largest first"] as const;
type Order = (typeof ORDERS)[number];

/** An open folder as a list: its order, its filter and the chosen row. */
export class KeyList {
  folder: KeyFolder;
  readonly #access: Access;
  readonly #cursor = new ListCursor(() => this.#hold());
  #counts: FolderCounts;
  #sizes: KeySizes;
  #order: Order = "by name";
  #filter = "";
  /** The rows that match, in their order. */
  #rows: readonly KeyRow[] = [];
  /** What `#rows` were made of; undefined if they have to be made anew. */
  #source: { readonly rows: readonly KeyRow[]; readonly known: number } | undefined;
  /** The key on which the cursor stays, wherever its row moves; undefined for the top. */
  #held: Uint8Array | undefined;
  /** Whether the cursor follows new rows at the end. */
  #isGoingDown = false;
  /** The match of a search until its row was read. Meanwhile no other row counts as chosen. */
  #sought: Uint8Array | undefined;
  #isSoughtGone = false;
  #height = 1;

  constructor(access: Access, range: KeyRange, prefixLength: number) {
    this.#access = access;
    this.#counts = new FolderCounts(access);
    this.#sizes = new KeySizes(access);
    this.folder = new KeyFolder(access, range, prefixLength);
  }

  /** The list of a folder in this one: in the same order, and with the sizes that are known. */
  inside(key: Uint8Array): KeyList {
    const list = new KeyList(this.#access, { key, rangeEnd: prefixEnd(key) }, key.length);
    list.#order = this.#order;
    if (this.#sizes.isDeep) list.#sizes = this.#sizes;
    else this.#sizes.pause();
    return list;
  }

  /** Reads all rows again. */
  refresh(): void {
    this.#open(this.folder.from);
  }

  #open(from: Uint8Array | undefined): void {
    const { range, prefixLength } = this.folder;
    this.folder = new KeyFolder(this.#access, range, prefixLength, from);
    this.#counts = new FolderCounts(this.#access);
  }

  /** Forgets the sizes, which are read again when they are needed. */
  forgetSizes(): void {
    this.#sizes.pause();
    this.#sizes = new KeySizes(this.#access);
  }

  get chosen(): KeyRow | undefined {
    return this.#sought === undefined ? this.#rows[this.#cursor.at] : undefined;
  }

  get #isAsStored(): boolean {
    return this.#filter === "" && this.#order === "by name";
  }

  /** Sorts and filters what is known by now. */
  #arrange(): void {
    const { folder } = this;
    const { rows } = folder;
    if (!folder.reaches(this.#held ?? EMPTY_BYTES)) {
      // After a refresh, the rows from before stay until the new ones reach the cursor.
      if (this.#rows.length === 0 && this.#isAsStored) this.#rows = rows;
      return;
    }
    const known = this.#isAsStored ? 0 : rows.length + this.#counts.size + this.#sizes.count;
    if (this.#source?.rows === rows && this.#source.known === known) return;
    this.#source = { rows, known };
    this.#rows = this.#isAsStored
      ? rows
      : this.#sorted(rows.filter(({ label }) => label.includes(this.#filter)));
    const held = this.#held;
    if (held === undefined) return;
    const at = this.#rows.findIndex(({ key }) => equalBytes(key, held));
    if (at !== -1) this.#cursor.at = at;
    if (this.#sought !== undefined) {
      const isBeyond = at === -1 && rows.length >= ROWS_MAX && folder.from === undefined;
      if (isBeyond) return this.#open(held);
      this.#isSoughtGone = at === -1;
      if (this.#isSoughtGone) return;
      this.#sought = undefined;
    }
    this.#held = this.chosen?.key ?? held;
  }

  #sorted(rows: KeyRow[]): KeyRow[] {
    if (this.#order === "by name") return rows;
    const ranked = rows.map((one) => ({ one, rank: this.#rank(one) }));
    return ranked.sort((a, b) => b.rank - a.rank).map(({ one }) => one);
  }

  #rank(one: KeyRow): number {
    if (this.#order === "most keys first") return this.#counts.of(one) ?? 0;
    if (this.#order === "largest first") return this.#sizes.of(one.key) ?? 0;
    return one.facts?.modRevision ?? 0;
  }

  /** Shows only rows with this text in their names. The cursor stays on its row if it can. */
  filter(text: string): void {
    this.#held = this.chosen?.key ?? this.#held;
    this.#cursor.at = 0;
    this.#filter = text;
    this.#source = undefined;
    this.#arrange();
    if (this.#isAsStored) this.stop();
  }

  press(key: Key): void {
    this.#isGoingDown = key === "G" || key === "<end>";
    if (key === "s") {
      this.#order = ORDERS[(ORDERS.indexOf(this.#order) + 1) % ORDERS.length] ?? "by name";
      this.#sizes.pause();
      this.#sizes.isStopped = false;
      this.#source = undefined;
      this.#cursor.at = 0;
    } else this.#cursor.press(key, this.#rows.length);
    this.#hold();
    this.#arrange();
  }

  /** Keeps the cursor on the row that the user has chosen. */
  #hold(): void {
    this.#sought = undefined;
    this.#held = this.#cursor.at === 0 ? undefined : this.chosen?.key;
  }

  /** Moves the cursor to a key as soon as it was read. */
  goTo(key: Uint8Array): void {
    this.#held = key;
    this.#sought = key;
    this.#isSoughtGone = false;
    this.#source = undefined;
    // The key may be newer than the rows.
    const isRead = this.folder.rows.some((one) => equalBytes(one.key, key));
    if (!isRead && this.folder.reaches(key)) this.#open(undefined);
    this.#arrange();
  }

  /** Stops a long way of the cursor, and reading sizes; false if there is neither. */
  stop(): boolean {
    const isGoing = this.#held !== undefined && !this.folder.reaches(this.#held);
    const isMoving = this.#isGoingDown || isGoing;
    this.#isGoingDown = false;
    if (isGoing) this.#held = undefined;
    this.#sought = undefined;
    this.folder.stop();
    return this.#sizes.stop() || isMoving;
  }

  /** Reads no sizes while the list is out of sight. */
  pause(): void {
    this.#counts.want([]);
    this.#sizes.pause();
  }

  /** Reads the visible rows, and one more screen; all of them to sort or filter them. */
  #want(): void {
    const isAll = this.#isGoingDown || !this.#isAsStored;
    this.folder.want(isAll ? ROWS_MAX : this.#cursor.at + 2 * this.#height, this.#held);
    const { rows, ranges } = this.folder;
    if (this.#order === "largest first" && rows.length > 0) this.#sizes.want(ranges);
  }

  #goDown(): void {
    if (!this.#isGoingDown) return;
    this.#cursor.press("G", this.#rows.length);
    this.#held = this.chosen?.key;
    this.#isGoingDown = !this.folder.isWhole;
  }

  /** The list below its title, which ends with `note` if there is one. */
  rows({ columns, rows: height }: Size, note: string): Row[] {
    this.#height = height - 2;
    this.#want();
    this.#arrange();
    this.#goDown();
    const inSight = this.#cursor.inSight(this.#rows, this.#height);
    const counted = this.#order === "most keys first" ? this.folder.rows : inSight;
    this.#counts.want(counted.filter(({ facts }) => facts === undefined));
    return [
      this.#title(columns, note),
      row(`   ${this.#columns("NAME", "SIZE", factsOf("VERSION", "REVISION"), columns)}`, {
        bold: true,
      }),
      ...this.#cursor.rows(this.#rows, this.#height, (one) => this.#row(one, columns)),
    ];
  }

  #title(width: number, note: string): Row {
    const { rows, isWhole, isReading, problem, prefixLength, range } = this.folder;
    const path = prefixLength === 0 ? "all keys" : escapeForTerminal(range.key);
    const isCut = rows.length >= ROWS_MAX || this.folder.from !== undefined;
    const more = isCut ? "+, use / to find others" : isWhole ? "" : "+";
    const count = this.#rows.length;
    const order = this.#order === "by name" ? "" : `, ${this.#order}${isCut ? " of these" : ""}`;
    const place = `${count === 0 ? 0 : countText(this.#cursor.at + 1)} of ${countText(count)}${more}${order}`;
    const failure = problem === "" ? "" : `${problem} (r: retry)`;
    const gone = this.#sought !== undefined && this.#isSoughtGone ? "the match was deleted" : "";
    const state = failure || note || gone || `${place}${isReading ? ", loading" : this.#progress}`;
    const left = fitLeft(` ${path}`, Math.max(width - state.length - 2, 10));
    return [{ text: `${left} `, bold: true }, { text: state }];
  }

  /** How far the counts or sizes were read, if that decides the order. */
  get #progress(): string {
    const { isReading, isStopped, problem, readBytes } = this.#sizes;
    if (this.#order === "most keys first" && this.#counts.isReading) return ", counting";
    if (this.#order !== "largest first") return "";
    if (problem !== "") return `, ${problem} (r: retry)`;
    if (isReading) return `, ${bytesText(readBytes)} read, Esc stops`;
    return isStopped ? `, stopped after ${bytesText(readBytes)}` : "";
  }

  #row(one: KeyRow, width: number): Row {
    const { label, key, facts } = one;
    const count = this.#counts.of(one);
    const bytes = this.#sizes.of(key);
    const size = bytes === undefined ? "" : bytesText(bytes);
    const isFolder = facts === undefined;
    const told = isFolder ? keysText(count) : factsOf(facts.version, facts.modRevision);
    const text = this.#columns(label || "(no name)", size, told, width);
    return row(text, { bold: isFolder });
  }

  /** Sizes have a column as soon as there are any. */
  #columns(name: string, size: string, facts: string, width: number): string {
    const rest = `${this.#sizes.count === 0 ? "" : fitRight(size, SIZE_WIDTH)}${fitRight(facts, FACTS_WIDTH)} `;
    return `${fitLeft(name, width - MARK_WIDTH - rest.length)}${rest}`;
  }
}

function keysText(count: number | undefined): string {
  if (count === undefined) return "";
  return `${countText(count)} ${count === 1 ? "key" : "keys"}`;
}

/** Zero is an unknown number. */
function factsOf(...facts: readonly [string | number, string | number]): string {
  const [version = "", revision = ""] = facts.map((fact) =>
    typeof fact === "string" ? fact : fact === 0 ? "" : countText(fact),
  );
  return `${fitRight(version, 10)}${fitRight(revision, 14)}`;
}
