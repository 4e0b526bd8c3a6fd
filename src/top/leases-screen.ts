// SPDX-License-Identifier: Apache-2.0

import { LeaseService, type LeaseTimeToLiveResponse } from "../api/gen/etcdserverpb.ts";
import { failureText } from "../client/failure-text.ts";
import { type Access, callOptions } from "./access.ts";
import { ListCursor } from "./list-cursor.ts";
import { BESIDE_COLUMNS, type Row, row, type Size, sideBySide } from "./row.ts";
import type { Hint, Screen } from "./screen.ts";
import { BACK, type Key, OPEN } from "./terminal/keys.ts";
import { countText, escapeForTerminal, fitLeft, fitRight, spanText } from "./text.ts";

const LIST_EVERY_MS = 5000;
/** A renewed lease restarts its time, which is read again after this interval. */
const FACTS_MS = 5000;
const BAR_WIDTH = 12;
const GAP = 2;
const TIMES = `${fitRight("TTL", 10)}${fitRight("REMAINING", 12)}`;
/** From this number of columns on there is room for a bar. */
const BAR_COLUMNS = 80;
const NAMES_MAX = 20;

interface LeaseFacts {
  readonly atMs: number;
  readonly response: LeaseTimeToLiveResponse;
}

/** All leases, with the remaining time of the visible ones. */
export class LeasesScreen implements Screen {
  readonly name = "Leases";
  readonly #access: Access;
  readonly #cursor = new ListCursor();
  #ids: readonly bigint[] = [];
  /** Only for the visible leases. */
  #facts = new Map<bigint, LeaseFacts>();
  #problem = "reading";
  #listedMs = 0;
  #isReading = false;
  #isOpen = false;

  constructor(access: Access) {
    this.#access = access;
  }

  hints(): readonly Hint[] {
    return this.#isOpen ? [["Esc", "back"]] : [["Enter", "its keys"]];
  }

  open(): void {
    this.refresh();
  }

  refresh(): void {
    this.#listedMs = 0;
    this.#facts.clear();
    this.#access.changed();
  }

  press(key: Key): void {
    if (BACK.includes(key)) this.#isOpen = false;
    else if (OPEN.includes(key)) this.#isOpen = this.#ids.length > 0;
    else if (!this.#isOpen) this.#cursor.press(key, this.#ids.length);
  }

  rows(size: Size, nowMs: number): Row[] {
    const height = size.rows - 2;
    if (!this.#isReading) void this.#read(this.#cursor.inSight(this.#ids, height), nowMs);
    const chosen = this.#ids[this.#cursor.at];
    if (this.#isOpen && chosen !== undefined) return this.#details(chosen, size, nowMs);
    const isWide = size.columns >= BESIDE_COLUMNS;
    const width = isWide ? Math.max(Math.floor(size.columns / 2), BAR_COLUMNS) : size.columns;
    const barWidth = width < BAR_COLUMNS ? 0 : BAR_WIDTH + GAP;
    const count =
      this.#problem ||
      `${countText(this.#ids.length)} ${this.#ids.length === 1 ? "lease" : "leases"}`;
    const list = [
      [{ text: " LEASES  ", bold: true }, { text: count }],
      row(`   ${fitLeft("ID", 18)}${TIMES}  ${" ".repeat(barWidth)}KEYS`, { bold: true }),
      ...this.#cursor.rows(this.#ids, height, (id) => this.#row(id, nowMs, barWidth)),
    ];
    if (!isWide || chosen === undefined) return list;
    return sideBySide(list, this.#details(chosen, size, nowMs), width);
  }

  #row(id: bigint, nowMs: number, barWidth: number): Row {
    const start = fitLeft(id.toString(16), 18);
    const facts = this.#facts.get(id);
    if (facts === undefined) return row(start);
    const { grantedTTL, keys } = facts.response;
    const leftMs = leftOf(facts, nowMs);
    const part = grantedTTL === 0 ? 0 : leftMs / (grantedTTL * 1000);
    const full = Math.min(Math.ceil(part * BAR_WIDTH), barWidth);
    const times = `${fitRight(spanText(grantedTTL * 1000), 10)}${fitRight(spanText(leftMs), 12)}  `;
    const names = `${fitLeft(countText(keys.length), 6)} ${keys.slice(0, NAMES_MAX).map(escapeForTerminal).join(" ")}`;
    const colour = part < 0.25 ? "yellow" : "green";
    return [
      { text: start + times },
      // Twice the same, since a marked row exchanges them.
      { text: " ".repeat(full), color: colour, backgroundColor: colour },
      {
        text: `${"·".repeat(Math.max(barWidth - GAP - full, 0))}${barWidth === 0 ? "" : "  "}`,
        dimColor: true,
      },
      { text: names },
    ];
  }

  #details(id: bigint, size: Size, nowMs: number): Row[] {
    const facts = this.#facts.get(id);
    const keys = facts?.response.keys ?? [];
    const left = facts === undefined ? "" : `${spanText(leftOf(facts, nowMs))} left, `;
    return [
      row(` LEASE ${id.toString(16)}`, { bold: true }),
      row(` ${left}attached keys:`, { dimColor: true }),
      ...keys.slice(0, size.rows - 2).map((key) => row(` ${escapeForTerminal(key)}`)),
    ];
  }

  /** Reads the list periodically, and outdated times of visible leases, one after another. */
  async #read(inSight: readonly bigint[], nowMs: number): Promise<void> {
    this.#isReading = true;
    const options = () => ({ ...callOptions(), repeatable: true });
    let isChanged = false;
    try {
      if (nowMs - this.#listedMs >= LIST_EVERY_MS) {
        this.#listedMs = nowMs;
        const { leases } = await this.#access.call(LeaseService.leaseLeases, {}, options());
        this.#ids = leases.map(({ ID }) => ID);
        isChanged = true;
      }
      const old = new Map(this.#facts);
      this.#facts = new Map();
      for (const id of inSight) {
        const known = old.get(id);
        if (known !== undefined) this.#facts.set(id, known);
      }
      for (const ID of inSight) {
        const known = this.#facts.get(ID);
        if (known !== undefined && nowMs - known.atMs < FACTS_MS) continue;
        const request = { ID, keys: true };
        const response = await this.#access.call(LeaseService.leaseTimeToLive, request, options());
        this.#facts.set(ID, { response, atMs: Date.now() });
        isChanged = true;
      }
      this.#problem = "";
    } catch (error) {
      isChanged = this.#problem !== failureText(error);
      this.#problem = failureText(error);
    }
    this.#isReading = false;
    if (isChanged) this.#access.changed();
  }
}

function leftOf({ response, atMs }: LeaseFacts, nowMs: number): number {
  return Math.max(response.TTL * 1000 - Math.max(nowMs - atMs, 0), 0);
}
