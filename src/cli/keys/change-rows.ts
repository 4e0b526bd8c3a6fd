// SPDX-License-Identifier: Apache-2.0
//
// The tables of `changes` and of its undo.

import { localTime } from "../../base/local-time.ts";
import { printable } from "../../base/terminal-text.ts";
import { cutToWidth, widthOf } from "../../base/text-width.ts";
import type { Change } from "../../recovery/changes/change.ts";
import type { Part } from "../../recovery/changes/parts.ts";
import { whatOf, whereOf } from "../../recovery/changes/summary.ts";

/** Longer cells do not widen their column. */
const COLUMN_MAX = 32;

export const CHANGE_TITLES = ["CHANGE", "TIME", "BY", "WHERE", "WHAT"];

export function cellsOf(change: Change): string[] {
  const { id, unixMs, isTimeExact, by } = change;
  return [id, timeText(unixMs, isTimeExact), by || "-", whereOf(change), whatOf(change)].map(
    printable,
  );
}

/** Like the cells of its change, with what only this part has done. */
export function partCells({ change, effects }: Part): string[] {
  const { isOfKubernetes, author } = change;
  return cellsOf(change).with(-1, printable(whatOf({ effects, isOfKubernetes, author })));
}

/** One line for each row. The last cell of a row has any length, unless the line would exceed `columns`. */
export function alignedRows(rows: readonly (readonly string[])[], columns = Infinity): string[] {
  const widths: number[] = [];
  for (const row of rows)
    for (const [at, { length }] of row.slice(0, -1).entries())
      widths[at] = Math.max(widths[at] ?? 0, Math.min(length, COLUMN_MAX));
  return rows.map((row) => {
    const cells = row.map((cell, at) =>
      at < row.length - 1 ? cell.padEnd(widths[at] ?? 0) : cell,
    );
    const line = cells.join("  ");
    return `${columns < Infinity && widthOf(line) > columns ? cutToWidth(line, columns) : line}\n`;
  });
}

/** With its day, unless that is today. `--since` accepts each form. */
export function timeText(unixMs: number, isExact: boolean): string {
  if (unixMs === 0) return "-";
  const [day, time] = localTime(unixMs).split("T");
  return `${isExact ? "" : "~"}${localTime(Date.now()).startsWith(`${day}`) ? time : `${day}T${time}`}`;
}
