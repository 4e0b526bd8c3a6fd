// SPDX-License-Identifier: Apache-2.0

import type { ClusterState } from "../doctor/facts/index.ts";
import { statusLine, type Word } from "./cluster/status-line.ts";
import {
  type Colour,
  emptyRow,
  fitRow,
  plain,
  type Row,
  row,
  type Size,
  type Span,
} from "./row.ts";
import type { Hint } from "./screen.ts";
import { keyNamed } from "./terminal/keys.ts";
import { countText, widthOf } from "./text.ts";

/** The smallest screen with room for everything. */
export const SIZE_MIN: Size = { columns: 60, rows: 16 };

const COLOURS: Readonly<Record<Word, Colour>> = {
  HEALTHY: "green",
  DEGRADED: "yellow",
  "NO QUORUM": "red",
  ASKING: "white",
  UNKNOWN: "white",
};

/** The status of the cluster, and `rest` on the right. */
export function titleRow(
  state: ClusterState,
  rest: string,
  columns: number,
  { context }: { readonly context?: string | undefined } = {},
): Row {
  const { word, text } = statusLine(state);
  const revision = state.revision === 0 ? "" : `revision ${countText(state.revision)}  `;
  const chip: Span = {
    text: ` ${word} `,
    backgroundColor: COLOURS[word],
    color: "black",
    bold: true,
  };
  const left = context === undefined ? ` ${text}` : ` [${context}] ${text}`;
  const room = columns - widthOf(chip.text) - widthOf(left) - 2;
  const right = [`${revision}${rest} `, `${rest} `, ""].find((one) => widthOf(one) <= room) ?? "";
  const gap = " ".repeat(Math.max(room + 2 - widthOf(right), 0));
  return [chip, { text: left, bold: true }, { text: gap + right }];
}

const KEYS: readonly Hint[] = [
  [":", "commands"],
  ["?", "help"],
  ["q", "quit"],
];

/**
 * The footer with the screens and the common keys. On a narrow terminal it has smaller gaps, or
 * only the most important keys.
 */
export function footerRow(screens: readonly string[], chosen: number, columns: number): Row {
  const names = screens.map((name, at): Hint => [String(at + 1), name]);
  const footerOf = (gap: string, keys: readonly Hint[]): Row => [
    ...hintSpans(names, gap).map((span, at) =>
      at === chosen * 2 + 1 ? { ...span, dimColor: false, bold: true } : span,
    ),
    { text: gap },
    ...hintSpans(keys, gap),
  ];
  const rows = [
    footerOf("  ", KEYS),
    footerOf(" ", KEYS),
    footerOf(" ", KEYS.slice(1)),
    footerOf(" ", KEYS.slice(1, 2)),
    footerOf(" ", []),
  ];
  return rows.find((spans) => widthOf(plain(spans)) <= columns) ?? emptyRow;
}

/** Keys with their effects, each after a gap; a click presses the key. */
export function hintSpans(hints: readonly Hint[], gap: string): Row {
  const spans = hints.flatMap(([key, effect], at): Span[] => [
    { text: at === 0 ? " " : gap },
    { text: `${key} ${effect}`, dimColor: true, onClick: () => keyNamed(key) },
  ]);
  // The empty span keeps a click to the right of the last hint from pressing that key.
  return [...spans, { text: "" }];
}

/** Combines title, body and last rows to exactly the rows of the screen. */
export function frame(size: Size, title: Row, body: readonly Row[], last: readonly Row[]): Row[] {
  const height = size.rows - 1 - last.length;
  const filled = Array.from({ length: height }, (_, at) => body[at] ?? emptyRow);
  return [title, ...filled, ...last].map((spans) => fitRow(spans, size.columns));
}

/** The content of a screen that is too small for anything else. */
export function smallFrame(size: Size): Row[] {
  const { columns, rows } = SIZE_MIN;
  const text = `top needs ${columns} × ${rows}, not ${size.columns} × ${size.rows}`;
  return [fitRow(row(text), size.columns)];
}
