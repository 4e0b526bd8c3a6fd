// SPDX-License-Identifier: Apache-2.0

import { widthOf } from "../../base/text-width.ts";
import {
  type Columns,
  hashKvColumns,
  healthColumns,
  memberColumns,
  statusColumns,
} from "./columns.ts";
import type { Printer } from "./printable.ts";

/** Lists in a drawn table. */
export function tablePrinter(): Printer {
  return {
    memberList: ({ members }) => drawTable(memberColumns(members)),
    endpointHealth: (list) => drawTable(healthColumns(list)),
    endpointStatus: (list) => drawTable(statusColumns(list)),
    endpointHashKv: (list) => drawTable(hashKvColumns(list)),
  };
}

/** Titles in upper case and centred, cells aligned to the right. */
export function drawTable({ titles, rows }: Columns): string {
  const heads = titles.map((title) => title.replaceAll("_", " ").toUpperCase());
  const cells = rows.map((row) => row.map((cell) => cell.trim()));
  const widths = heads.map((head, index) =>
    Math.max(...[head, ...cells.map((row) => row[index] ?? "")].map(widthOf)),
  );
  const rule = (left: string, middle: string, right: string): string =>
    `${left}${widths.map((width) => "─".repeat(width + 2)).join(middle)}${right}\n`;
  const line = (texts: readonly string[]): string => `│${texts.join("│")}│\n`;
  return [
    rule("┌", "┬", "┐"),
    line(heads.map((head, index) => ` ${centre(head, widths[index] ?? 0)} `)),
    // Without rows, the header ends the table.
    cells.length === 0 ? "" : rule("├", "┼", "┤"),
    ...cells.map((row) => line(row.map((cell, index) => ` ${right(cell, widths[index] ?? 0)} `))),
    rule("└", "┴", "┘"),
  ].join("");
}

function centre(text: string, width: number): string {
  const space = width - widthOf(text);
  const left = Math.floor(space / 2);
  return " ".repeat(left) + text + " ".repeat(space - left);
}

function right(text: string, width: number): string {
  return " ".repeat(width - widthOf(text)) + text;
}
