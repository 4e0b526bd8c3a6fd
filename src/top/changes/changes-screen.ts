// SPDX-License-Identifier: Apache-2.0

import { bytesOf } from "../../base/binary-string.ts";
import { decodeBytes } from "../../base/byte-text.ts";
import { counted } from "../../base/counted.ts";
import { alignedRows, CHANGE_TITLES, cellsOf, timeText } from "../../cli/keys/change-rows.ts";
import type { Change } from "../../recovery/changes/change.ts";
import type { ChangeList } from "../../recovery/changes/list-changes.ts";
import type { Access } from "../access.ts";
import type { Action } from "../actions.ts";
import { FOLDED, viewAfter, viewHints } from "../keys/view-keys.ts";
import { ListCursor } from "../list-cursor.ts";
import { emptyRow, type Row, row, type Size } from "../row.ts";
import type { Hint, Screen } from "../screen.ts";
import { Scroller } from "../scroller.ts";
import { BACK, type Key, OPEN } from "../terminal/keys.ts";
import { escapeForTerminal, fitLeft, wrapWords } from "../text.ts";
import { type Details, detailsOf } from "./change-details.ts";
import { ChangeFeed } from "./change-feed.ts";
import type { HistorySettings } from "./history-access.ts";
import { UndoView } from "./undo-view.ts";

type Lines = ChangeList["lines"];

/** The list does not need these while the details fill the screen. */
const SCROLLING_KEYS: Readonly<Record<Key, Key>> = {
  "<down>": "J",
  "<page down>": "J",
  j: "J",
  "<up>": "K",
  "<page up>": "K",
  k: "K",
};
const STATUS_ROWS_MAX = 2;

/** What people have changed, the newest first, with the differences of the selected change and its undo. */
export class ChangesScreen implements Screen {
  readonly name = "Changes";
  readonly #access: Access;
  readonly #settings: HistorySettings;
  readonly #cursor = new ListCursor(() => this.#select());
  readonly #scroller = new Scroller();
  readonly #results: Promise<readonly string[]>[] = [];
  #feed: ChangeFeed | undefined;
  #undo: UndoView | undefined;
  /** The text that is being typed, and the one that was entered. */
  readonly #filter = { typed: "", entered: "" };
  /** The lines on the screen, and what they were made of. */
  #shown: { all: Lines; filter: string; lines: Lines } = { all: [], filter: "", lines: [] };
  /** The first revision of the change that the user has selected; undefined to follow the newest. */
  #selected: number | undefined;
  #isOpen = false;
  #view = FOLDED;
  #details: (Details & { readonly of: readonly unknown[] }) | undefined;

  constructor(access: Access, settings: HistorySettings) {
    this.#access = access;
    this.#settings = settings;
  }

  open(): void {
    this.#feed = new ChangeFeed(this.#access, this.#settings);
  }

  close(): void {
    this.#feed?.close();
    this.#closeUndo();
  }

  /** The list shows an undo by itself. */
  refresh(isAfterChange: boolean): void {
    if (isAfterChange || this.#undo !== undefined) return;
    this.close();
    this.open();
  }

  /** Waits for the undos that have begun to write, and returns the lines of their results. */
  async results(): Promise<string[]> {
    return (await Promise.all(this.#results)).flat();
  }

  get #chosen(): Change | undefined {
    const line = this.#shown.lines[this.#cursor.at];
    return line && "effects" in line ? line : undefined;
  }

  hints(): readonly Hint[] {
    if (this.#undo !== undefined) return this.#undo.hints();
    const own: Hint[] = this.#isOpen
      ? [["Esc", "back"]]
      : [
          ["Enter", "enlarge"],
          ["/", "filter"],
        ];
    const omittable = this.#chosen && this.#details?.omittable;
    // Beside the other keys, those of the view would not fit.
    const viewing = this.#isOpen ? viewHints(this.#view, omittable) : [];
    return [...own, ...(this.#chosen ? this.#scroller.hints() : []), ...viewing];
  }

  changeHints(): readonly Hint[] {
    return this.#undo?.changeHints() ?? (this.#chosen ? [["u", "undo"]] : []);
  }

  /** The first key only shows the plan. */
  change(): Action | undefined {
    if (this.#undo !== undefined || this.#chosen === undefined) return this.#undo?.action();
    const context = { access: this.#access, settings: this.#settings, audit: this.#feed?.audit };
    this.#undo = new UndoView(this.#chosen, {
      ...context,
      onWrite: (it) => this.#results.push(it),
    });
    return undefined;
  }

  filter(text: string): void {
    this.#filter.typed = text;
  }

  find(text: string): void {
    this.#filter.entered = text;
  }

  press(key: Key): void {
    const view = viewAfter(this.#view, key);
    if (this.#undo !== undefined) {
      if (BACK.includes(key)) this.#closeUndo();
      else this.#undo.press(key);
    } else if (view !== undefined) this.#view = view;
    else if (BACK.includes(key)) this.#goBack();
    else if (OPEN.includes(key)) {
      this.#isOpen = this.#chosen !== undefined;
      this.#select();
    } else if (this.#isOpen) this.#scroller.press(SCROLLING_KEYS[key] ?? key);
    else if (!this.#scroller.press(key) && this.#cursor.press(key, this.#shown.lines.length))
      this.#select();
  }

  rows(size: Size): Row[] {
    if (this.#undo !== undefined) return this.#undo.rows(size);
    const lines = this.#lines();
    const head = this.#isOpen
      ? []
      : [...this.#titleRows(size), ...this.#listRows(lines, size), emptyRow];
    const change = this.#chosen;
    if (change === undefined) {
      const line = lines[this.#cursor.at];
      return [
        ...head,
        ...wrapped(line && "text" in line ? line.text : "", size).map((text) => row(text)),
      ];
    }
    const summary = cellsOf(change)
      .filter((cell) => cell !== "-")
      .join("  ");
    head.push(
      ...wrapped(summary, size)
        .slice(0, 2)
        .map((text) => row(text, { color: "cyan" })),
    );
    const details = this.#scroller.inSight(
      this.#detailsOf(change, size.columns - 2),
      size.rows - head.length,
    );
    return [...head, ...details.map((spans) => [{ text: " " }, ...spans])];
  }

  #goBack(): void {
    if (!this.#isOpen) [this.#filter.entered, this.#selected] = ["", undefined];
    this.#isOpen = false;
  }

  #closeUndo(): void {
    this.#undo?.close();
    this.#undo = undefined;
  }

  #select(): void {
    this.#selected = this.#chosen?.first ?? 0;
    this.#scroller.reset();
  }

  /** New changes do not move the selection. */
  #lines(): Lines {
    const all = this.#feed?.changes?.lines ?? [];
    const filter = this.#filter.typed || this.#filter.entered;
    if (all !== this.#shown.all || filter !== this.#shown.filter) {
      const words = filter.toLowerCase().split(" ").filter(Boolean);
      const lines =
        words.length === 0 ? all : all.filter((line) => "effects" in line && hasWords(line, words));
      this.#shown = { all, filter, lines };
      const at = lines.findIndex((line) => "effects" in line && line.first === this.#selected);
      this.#cursor.at = Math.max(at, 0);
      this.#isOpen &&= at >= 0;
    }
    return this.#shown.lines;
  }

  #titleRows(size: Size): Row[] {
    const { lines, filter } = this.#shown;
    const count = counted(lines.filter((line) => "effects" in line).length, "change");
    const matching = filter === "" ? "" : ` with ${escapeForTerminal(filter)}`;
    const status = wrapped(this.#feed?.status ?? "", size).slice(0, STATUS_ROWS_MAX);
    return [
      [{ text: " CHANGES  ", bold: true }, { text: `${count}${matching}` }],
      ...status.map((text) => row(text, { dimColor: true })),
    ];
  }

  /** An ID can have 29 characters, so only the details show it. */
  #listRows(lines: Lines, size: Size): Row[] {
    const height = Math.floor(size.rows / 3);
    const seen = this.#cursor.inSight(lines, height);
    const cells = seen.map((line) =>
      "text" in line
        ? [timeText(line.unixMs, true), escapeForTerminal(line.text)]
        : shortCells(line, size),
    );
    const [titles = "", ...texts] = alignedRows([CHANGE_TITLES.slice(1), ...cells]);
    const rows = this.#cursor.rows(lines, height, (line) =>
      row(texts[seen.indexOf(line)]?.trimEnd() ?? ""),
    );
    return [row(`   ${titles.trimEnd()}`, { bold: true }), ...rows];
  }

  #detailsOf(change: Change, width: number): readonly Row[] {
    const changes = this.#feed?.changes;
    const of = [change, change.writes, this.#view, width, this.#isOpen];
    if (changes !== undefined && of.some((each, at) => each !== this.#details?.of[at]))
      this.#details = {
        ...detailsOf(change, changes, this.#view, { width, hasContext: this.#isOpen }),
        of,
      };
    return this.#details?.rows ?? [];
  }
}

/** The last cell says the most, so the others get only a part of the width. */
function shortCells(change: Change, { columns }: Size): string[] {
  const [, time = "", by = "", where = "", what = ""] = cellsOf(change);
  const widths = {
    by: Math.min(Math.floor((columns - 40) / 3), 32),
    where: Math.floor(columns / 8),
  };
  return [
    time,
    fitLeft(by, Math.max(widths.by, 12)).trimEnd(),
    fitLeft(where, widths.where).trimEnd(),
    what,
  ];
}

function wrapped(text: string, { columns }: Size): string[] {
  return text === ""
    ? []
    : wrapWords(escapeForTerminal(text), columns - 2).map((line) => ` ${line}`);
}

/** The keys count too, since a line does not name every object. */
function hasWords(change: Change, words: readonly string[]): boolean {
  const keys = change.effects.keys().map((name) => decodeBytes(bytesOf(name)));
  const text = [...cellsOf(change), ...keys].join(" ").toLowerCase();
  return words.every((word) => text.includes(word));
}
