// SPDX-License-Identifier: Apache-2.0

import { siBytes } from "../../base/si-bytes.ts";
import type { Terminal } from "../terminal/terminal.ts";

/** Redraw interval of the line; shorter work shows none. */
const REDRAW_MS = 200;
const CLEAR_LINE = "\r\x1b[K";

/** The progress of long work on files, redrawn on a terminal. */
export class ByteProgress {
  readonly #terminal: Terminal;
  readonly #nowMs: () => number;
  #startMs: number;
  #unit: WorkDone["unit"];
  #drawnMs: number;
  #isShown = false;

  constructor(terminal: Terminal, nowMs = () => performance.now()) {
    this.#terminal = terminal;
    this.#nowMs = nowMs;
    this.#startMs = nowMs();
    this.#drawnMs = this.#startMs;
  }

  update(done: number, total: number, unit?: WorkDone["unit"]): void {
    const nowMs = this.#nowMs();
    if (unit !== this.#unit) [this.#unit, this.#startMs] = [unit, nowMs];
    if (nowMs - this.#drawnMs < REDRAW_MS) return;
    this.#drawnMs = nowMs;
    const columns = this.#terminal.errorColumns();
    if (columns === undefined) return;
    this.#isShown = true;
    const seconds = (nowMs - this.#startMs) / 1000;
    const line = progressLine({ done, total, seconds, unit }).slice(0, columns - 1);
    this.#terminal.error(CLEAR_LINE + line);
  }

  /** Removes the line. */
  finish(): void {
    if (this.#isShown) this.#terminal.error(CLEAR_LINE);
    this.#isShown = false;
  }
}

export interface WorkDone {
  readonly done: number;
  readonly total: number;
  readonly seconds: number;
  /** Undefined for bytes. */
  readonly unit?: "revisions" | undefined;
}

/** `120 MB of 752 MB, 16%, 80 MB/s, 8s left`. */
export function progressLine({ done, total, seconds, unit }: WorkDone): string {
  const amount = unit === undefined ? siBytes : String;
  const rate = seconds > 0 ? done / seconds : 0;
  const parts = [`${amount(done)} of ${amount(total)}${unit ? ` ${unit} replayed` : ""}`];
  if (total > 0) parts.push(`${Math.floor((done * 100) / total)}%`);
  if (rate > 0) {
    parts.push(`${amount(Math.round(rate))}/s`, `${Math.ceil((total - done) / rate)}s left`);
  }
  return parts.join(", ");
}
