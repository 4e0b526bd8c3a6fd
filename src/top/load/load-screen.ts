// SPDX-License-Identifier: Apache-2.0

import {
  type ClusterLoad,
  type Rate,
  readClusterLoad,
  type SlowAtMember,
} from "../../doctor/facts/index.ts";
import type { Access } from "../access.ts";
import { ListCursor } from "../list-cursor.ts";
import { BESIDE_COLUMNS, emptyRow, type Row, row, type Size, sideBySide } from "../row.ts";
import type { Hint, Screen } from "../screen.ts";
import { BACK, type Key, OPEN } from "../terminal/keys.ts";
import {
  bytesText,
  countText,
  escapeForTerminal,
  fitLeft,
  fitRight,
  millisecondsText,
  timeText,
  wrapWords,
} from "../text.ts";

const READ_EVERY_MS = 1000;
const BAR_WIDTH = 8;
const LABEL_WIDTH = 9;

/** Who keeps the cluster busy, and which requests were slow. */
export class LoadScreen implements Screen {
  readonly name = "Load";
  readonly #access: Access;
  readonly #cursor = new ListCursor();
  #load: ClusterLoad | undefined;
  #readMs = 0;
  #isReading = false;
  #opened: SlowAtMember | undefined;

  constructor(access: Access) {
    this.#access = access;
  }

  hints(): readonly Hint[] {
    if (this.#opened !== undefined) return [["Esc", "back"]];
    return this.#chosen === undefined ? [] : [["Enter", "why it was slow"]];
  }

  refresh(): void {
    this.#readMs = 0;
    this.#access.changed();
  }

  get #slow(): readonly SlowAtMember[] {
    return this.#load?.slowRequests ?? [];
  }

  get #chosen(): SlowAtMember | undefined {
    return this.#slow[this.#cursor.at];
  }

  press(key: Key): void {
    if (BACK.includes(key)) this.#opened = undefined;
    else if (OPEN.includes(key)) this.#opened = this.#chosen;
    else if (this.#opened === undefined) this.#cursor.press(key, this.#slow.length);
  }

  rows(size: Size, nowMs: number): Row[] {
    if (!this.#isReading && nowMs - this.#readMs >= READ_EVERY_MS) void this.#read(nowMs);
    if (this.#opened !== undefined) return detailsOf(this.#opened, size.columns);
    if (this.#load === undefined) return [row(" reading")];
    const { folders, clients, cost, problems } = this.#load;
    const notes = problems.map((problem) => row(` ${problem}`));
    if (notes.length > 0 && cost === 0) return notes;
    const chosen = this.#chosen;
    const isWide = size.columns >= BESIDE_COLUMNS;
    const half = Math.floor(size.columns / 2);
    const width = isWide ? half : size.columns;
    const height = Math.floor((size.rows - notes.length) / (isWide ? 2 : 3));
    const byFolder = rateRows("FOLDERS", folders, cost, width, height);
    const byClient = rateRows("CLIENTS", clients, cost, width, height);
    const rates = isWide ? sideBySide(byFolder, byClient, half) : [...byFolder, ...byClient];
    const slow = this.#slowRows(size.rows - notes.length - rates.length, width, !isWide);
    const isBeside = isWide && chosen !== undefined;
    const below = isBeside ? sideBySide(slow, detailsOf(chosen, half - 1), half) : slow;
    return [...notes, ...rates, ...below];
  }

  #slowRows(height: number, width: number, hasCause: boolean): Row[] {
    const slow = this.#slow;
    const rest = width - SLOW_START.length - 3;
    const textWidth = hasCause ? Math.floor(rest / 2) : rest;
    const title = ` SLOW REQUESTS${slow.length === 0 ? "  none" : ""}`;
    return [
      row(title, { bold: true }),
      ...this.#cursor.rows(slow, height - 1, (one) => {
        const start = `${timeText(one.beganMs)}${fitRight(millisecondsText(one.tookMs), 8)}  `;
        const [cause = ""] = hasCause ? one.cause.split(":") : [];
        return row(`${start}${fitLeft(textOf(one), textWidth - 2)}  ${escapeForTerminal(cause)}`);
      }),
    ];
  }

  async #read(nowMs: number): Promise<void> {
    this.#isReading = true;
    this.#readMs = nowMs;
    const chosen = this.#chosen;
    this.#load = await readClusterLoad(this.#access.members());
    // New requests come first, so a cursor below the top follows the request that it was on.
    if (chosen !== undefined && this.#cursor.at > 0) {
      const at = this.#slow.findIndex((one) => isSame(one, chosen));
      this.#cursor.at = Math.max(at, 0);
    }
    this.#isReading = false;
    this.#access.changed();
  }
}

/** The width of time and duration. */
const SLOW_START = "16:04:11  123 ms  ";

function isSame(one: SlowAtMember, other: SlowAtMember): boolean {
  return (
    one.beganMs === other.beganMs && one.client === other.client && one.member === other.member
  );
}

/** `Range key:"a"`. */
function textOf({ method, request }: SlowAtMember): string {
  return escapeForTerminal(`${method.slice(method.lastIndexOf("/") + 1)} ${request}`.trimEnd());
}

/** A long list is heavy even if somebody asks for it every few seconds only. */
function rateText(rate: number): string {
  return rate > 0 && rate < 9.95 ? rate.toFixed(1) : countText(rate);
}

/** What costs most, per second, with its share of everything. */
function rateRows(
  title: string,
  rates: readonly Rate[],
  cost: number,
  width: number,
  height: number,
): Row[] {
  const titles = ["READS/S", "WRITES/S", "BYTES/S"].map((name) => fitRight(name, 10)).join("");
  const nameWidth = width - titles.length - BAR_WIDTH - 4;
  return [
    row(` ${fitLeft(title, nameWidth)}${titles}  SHARE`, { bold: true }),
    ...rates.slice(0, height - 2).map((rate): Row => {
      const full = Math.round((rate.cost / cost) * BAR_WIDTH);
      const numbers = [rateText(rate.reads), rateText(rate.writes), bytesText(rate.bytes)];
      const mark = rate.isOverLimit === true ? "LIMITED " : "";
      const name = fitLeft(`${mark}${rate.name || "(in no folder)"}`, nameWidth);
      return [
        { text: ` ${name}${numbers.map((number) => fitRight(number, 10)).join("")}  ` },
        { text: "█".repeat(full), color: "green" },
        { text: "·".repeat(BAR_WIDTH - full), dimColor: true },
      ];
    }),
    emptyRow,
  ];
}

function detailsOf(one: SlowAtMember, columns: number): Row[] {
  const facts: readonly (readonly [string, string])[] = [
    ["Request", textOf(one)],
    ["Began", timeText(one.beganMs)],
    ["Took", millisecondsText(one.tookMs)],
    ["Stages", escapeForTerminal(one.stages)],
    ["Cause", escapeForTerminal(one.cause)],
    ["Client", escapeForTerminal(one.client)],
    ["Member", one.member],
  ];
  return [
    row(" SLOW REQUEST", { bold: true }),
    ...facts.flatMap(([label, text]) =>
      wrapWords(text, columns - LABEL_WIDTH - 2).map(
        (line, at): Row => [
          { text: ` ${fitLeft(at === 0 ? label : "", LABEL_WIDTH)}`, dimColor: true },
          { text: line },
        ],
      ),
    ),
  ];
}
