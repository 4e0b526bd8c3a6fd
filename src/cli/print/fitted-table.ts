// SPDX-License-Identifier: Apache-2.0

import Table from "cli-table3";
import { escapeForTerminal } from "../../base/terminal-text.ts";
import type { Columns } from "./columns.ts";

const GAP = 2;
/** A member's ID is the longest word that must not be broken. */
const WORD_COLUMNS = 16 + GAP;
const COLUMN_MIN = 6;

/** Lines between columns would only take room. */
const NO_LINES = Object.fromEntries(
  ["top", "mid", "bottom"]
    .flatMap((row) => [row, `${row}-left`, `${row}-mid`, `${row}-right`])
    .concat("left", "left-mid", "mid-mid", "right", "right-mid", "middle")
    .map((name) => [name, ""]),
);

/**
 * Draws a list as a table that is no wider than the terminal: long cells are wrapped, so nothing is
 * lost. A separate bundle, only for terminals.
 */
export function fittedTable({ titles, rows }: Columns, columns: number): string {
  const cells = rows.map((row) => row.map((cell) => escapeForTerminal(cell.trim())));
  const wanted = wantedWidths({ titles, rows: cells });
  const table = new Table({
    head: titles.map((title) => title.replaceAll("_", " ").toUpperCase()),
    colWidths: fittedWidths(wanted, columns),
    wordWrap: true,
    wrapOnWordBoundary: false,
    style: { head: [], border: [], "padding-left": 0, "padding-right": GAP },
    chars: NO_LINES,
  });
  table.push(...cells);
  return `${table.toString().replace(/ +$/gm, "")}\n`;
}

/** The width of a list without wrapped cells. */
export function widthOf(list: Columns): number {
  return wantedWidths(list).reduce((sum, width) => sum + width + GAP, -GAP);
}

function wantedWidths({ titles, rows }: Columns): number[] {
  return titles.map((title, at) =>
    Math.max(...[title, ...rows.map((row) => row[at] ?? "")].map(({ length }) => length)),
  );
}

/** Narrows the widest columns until all fit, starting with those of more than one word. */
export function fittedWidths(wanted: readonly number[], room: number): number[] {
  const widths = wanted.map((width) => width + GAP);
  for (const least of [WORD_COLUMNS, COLUMN_MIN]) {
    for (;;) {
      const widest = Math.max(...widths);
      // Behind the last column there is no gap.
      const needed = widths.reduce((sum, width) => sum + width, -GAP);
      if (needed <= room || widest <= least) break;
      widths[widths.indexOf(widest)] = widest - 1;
    }
  }
  return widths;
}
