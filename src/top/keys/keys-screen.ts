// SPDX-License-Identifier: Apache-2.0

import type { ByteText } from "../../base/byte-text.ts";
import { equalBytes } from "../../base/bytes.ts";
import { folderCut } from "../../base/folder-sizes.ts";
import { prefixEnd } from "../../base/key-range.ts";
import { type Access, ALL_KEYS, type KeyRange } from "../access.ts";
import { type Action, deletion, edition } from "../actions.ts";
import { BESIDE_COLUMNS, type Row, type Size, sideBySide } from "../row.ts";
import type { Hint, Screen } from "../screen.ts";
import { BACK, type Key, OPEN } from "../terminal/keys.ts";
import { countText, escapeForTerminal } from "../text.ts";
import { HistoryView } from "./history-view.ts";
import type { KeyRow } from "./key-folder.ts";
import { KeyList } from "./key-list.ts";
import { behindMatch, searchKeys } from "./key-search.ts";
import { ValueView } from "./value-view.ts";

/** All keys as nested folders, and their values. */
export class KeysScreen implements Screen {
  readonly name = "Keys";
  readonly #access: Access;
  #lists: KeyList[] = [];
  #value: ValueView | undefined;
  #preview: ValueView | undefined;
  #history: HistoryView | undefined;
  #search: AbortController | undefined;
  #text = "";
  #note = "";

  constructor(access: Access) {
    this.#access = access;
  }

  open(): void {
    if (this.#lists.length === 0) this.refresh(false);
  }

  /** The range for a watch from here: the current folder, or the open key. */
  get place(): Uint8Array {
    return this.#value?.key ?? this.#list?.folder.range.key ?? new Uint8Array();
  }

  close(): void {
    this.#list?.pause();
  }

  refresh(isAfterChange: boolean): void {
    this.#stopSearch();
    void this.#value?.read();
    // It reads its versions again itself after it has brought one back.
    if (!isAfterChange) void this.#history?.read();
    if (this.#lists.length === 0) this.#lists = [new KeyList(this.#access, ALL_KEYS, 0)];
    else for (const list of this.#lists) list.refresh();
    // For a single change, not all values are read again.
    if (!isAfterChange) this.#list?.forgetSizes();
  }

  get #list(): KeyList | undefined {
    return this.#lists.at(-1);
  }

  get #chosen(): KeyRow | undefined {
    return this.#list?.chosen;
  }

  press(key: Key): void {
    const list = this.#list;
    if (list === undefined) return;
    this.#note = "";
    if (this.#search !== undefined) {
      if (key === "<escape>") this.#stopSearch();
      return;
    }
    if (this.#history !== undefined) {
      if (BACK.includes(key)) this.#history = undefined;
      else this.#history.press(key);
      return;
    }
    const past = this.#withPast;
    if (key === "h" && past !== undefined) {
      this.#history = new HistoryView(this.#access, past);
      return;
    }
    if (this.#value !== undefined && !BACK.includes(key)) return this.#value.press(key);
    if (BACK.includes(key)) this.#back(list);
    else if (OPEN.includes(key)) this.#enter(list);
    else if (key === "x" || key === "m" || key === "v") this.#preview?.press(key);
    else list.press(key);
  }

  #back(list: KeyList): void {
    if (this.#value !== undefined) this.#value = undefined;
    else if (!list.stop() && this.#lists.length > 1) this.#lists.pop()?.pause();
  }

  #enter(list: KeyList): void {
    const { chosen } = list;
    if (chosen === undefined) return;
    if (chosen.facts !== undefined) this.#value = new ValueView(this.#access, chosen.key);
    else this.#lists.push(list.inside(chosen.key));
  }

  /** The key that a change would affect; none for a folder. */
  get #changeable(): Uint8Array | undefined {
    const chosen = this.#chosen;
    return this.#value?.key ?? (chosen?.facts === undefined ? undefined : chosen.key);
  }

  /** The open or chosen key, or the chosen folder. */
  get #withPast(): KeyRange | undefined {
    const key = this.#changeable;
    if (key !== undefined) return { key, rangeEnd: new Uint8Array() };
    const folder = this.#chosen?.key;
    return folder && { key: folder, rangeEnd: prefixEnd(folder) };
  }

  hints(): readonly Hint[] {
    if (this.#history !== undefined) return [["Esc", "back"], ...this.#history.hints()];
    const history: Hint[] = this.#withPast === undefined ? [] : [["h", "history"]];
    if (this.#value === undefined) {
      const back: Hint[] = this.#lists.length > 1 ? [["Esc", "back"]] : [];
      const copy: Hint[] = this.#preview === undefined ? [] : [["y", "copy"]];
      return [
        ["Enter", "open"],
        ...back,
        ...history,
        ...copy,
        ["s", "sort"],
        ["/", "find"],
        ["n", "next"],
      ];
    }
    return [["Esc", "back"], ...history, ...this.#value.hints()];
  }

  copy(): ByteText | undefined {
    return (this.#value ?? this.#preview)?.text;
  }

  changeHints(): readonly Hint[] {
    if (this.#history !== undefined) return this.#history.changeHints();
    if (this.#changeable === undefined) return [];
    return [
      ["e", "edit"],
      ["d", "delete"],
    ];
  }

  change(key: Key): Action | undefined {
    if (this.#history !== undefined) return this.#history.change();
    const subject = this.#changeable;
    return subject === undefined || key !== "d" ? undefined : deletion(this.#access, subject);
  }

  borrow(key: Key): (() => Promise<string>) | undefined {
    const subject = this.#changeable;
    return subject === undefined || key !== "e" ? undefined : () => edition(this.#access, subject);
  }

  filter(text: string): void {
    if (this.#value === undefined && this.#history === undefined) this.#list?.filter(text);
  }

  find(text: string): void {
    this.#text = text;
    void this.#find(this.#chosen?.key ?? new Uint8Array());
  }

  findNext(): void {
    const chosen = this.#chosen;
    if (this.#text === "" || chosen === undefined || this.#search !== undefined) return;
    void this.#find(behindMatch(chosen.key, chosen.facts === undefined));
  }

  async #find(from: Uint8Array): Promise<void> {
    this.#stopSearch();
    const controller = new AbortController();
    this.#search = controller;
    this.#value = undefined;
    const text = this.#text;
    const onProgress = (count: number): void => {
      this.#note = `searching for ${escapeForTerminal(text)}: ${countText(count)} keys read, Esc cancels`;
      this.#access.changed();
    };
    onProgress(0);
    const prefix = this.#lists.length > 1 ? this.place : new Uint8Array();
    const { signal } = controller;
    const ranges = this.#lists[0]?.folder.ranges ?? [];
    try {
      const search = { text, from, prefix, ranges, signal, onProgress };
      const found = await searchKeys(this.#access, search);
      if (signal.aborted) return;
      this.#note = found === undefined ? `no key matches ${escapeForTerminal(text)}` : "";
      if (found !== undefined) this.#goTo(found);
    } catch (error) {
      this.#note = `search failed: ${String(error)}`;
    }
    this.#search = undefined;
    this.#access.changed();
  }

  #stopSearch(): void {
    this.#search?.abort();
    this.#search = undefined;
    this.#note = "";
  }

  /** Opens the folders of a key and selects it. */
  #goTo(key: Uint8Array): void {
    this.#list?.pause();
    for (const [at, list] of this.#lists.entries()) {
      const cut = folderCut(key, list.folder.prefixLength) ?? key.length;
      const name = key.slice(0, cut);
      list.goTo(name);
      const next = this.#lists[at + 1];
      if (cut === key.length) this.#lists.length = at + 1;
      else if (next === undefined || !equalBytes(next.folder.range.key, name)) {
        this.#lists.splice(at + 1, Number.POSITIVE_INFINITY, list.inside(name));
      }
    }
  }

  rows(size: Size): Row[] {
    const list = this.#list;
    if (this.#history !== undefined) return this.#history.rows(size);
    if (this.#value !== undefined) return this.#value.rows(size);
    if (list === undefined) return [];
    const hasPreview = size.columns >= BESIDE_COLUMNS;
    const columns = hasPreview ? Math.floor(size.columns / 2) : size.columns;
    const rows = list.rows({ columns, rows: size.rows }, this.#note);
    return hasPreview ? this.#besides(rows, size, columns) : rows;
  }

  /** Shows the selected key's value beside the list. */
  #besides(list: readonly Row[], size: Size, width: number): Row[] {
    const chosen = this.#chosen;
    const key = chosen?.facts === undefined ? undefined : chosen.key;
    if (key === undefined) this.#preview = undefined;
    else if (this.#preview === undefined || !equalBytes(this.#preview.key, key)) {
      this.#preview = new ValueView(this.#access, key);
    }
    const right = this.#preview?.rows({ columns: size.columns - width - 1, rows: size.rows }) ?? [];
    return sideBySide(list, right, width);
  }
}
