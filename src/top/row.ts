// SPDX-License-Identifier: Apache-2.0

import type { Key } from "./terminal/keys.ts";
import { fitLeft, widthOf } from "./text.ts";

export type Colour =
  "black" | "red" | "green" | "yellow" | "blue" | "magenta" | "cyan" | "white" | "gray";

/** The style of a part of a row. Colour is never the only indication. */
export interface Style {
  readonly color?: Colour;
  readonly backgroundColor?: Colour;
  readonly bold?: boolean;
  readonly dimColor?: boolean;
  readonly inverse?: boolean;
}

/** What a click does, and the key that it stands for, if any. */
export type Click = () => Key | undefined;

export interface Span extends Style {
  readonly text: string;
  readonly onClick?: Click;
}

/** One row of the screen, from left to right. */
export type Row = readonly Span[];

export interface Size {
  readonly columns: number;
  readonly rows: number;
}

export const emptyRow: Row = [];

export function row(text: string, style: Style = {}): Row {
  return [{ text, ...style }];
}

/** A row of a list; the chosen one has a sign and inverse colours. */
export function listRow(spans: Row, isChosen: boolean, onClick?: Click): Row {
  const mark: Span = { text: isChosen ? " > " : "   " };
  const more = { ...(isChosen && { inverse: true }), ...(onClick && { onClick }) };
  return [mark, ...spans].map((span) => ({ ...span, ...more }));
}

/** Truncates a row to a width, and fills it up if its last part has a background. */
export function fitRow(spans: Row, columns: number): Row {
  const out: Span[] = [];
  let left = columns;
  for (const [at, span] of spans.entries()) {
    if (left <= 0) break;
    const own = widthOf(span.text);
    const isFilled = span.inverse === true || span.backgroundColor !== undefined;
    const isLast = at === spans.length - 1;
    const text = own > left || (isLast && isFilled) ? fitLeft(span.text, left) : span.text;
    out.push({ ...span, text });
    left -= own;
  }
  return out;
}

/** From this number of columns on there is room for details beside a list. */
export const BESIDE_COLUMNS = 120;

/** A list of a given width, and details on its right. */
export function sideBySide(list: readonly Row[], details: readonly Row[], width: number): Row[] {
  return Array.from({ length: Math.max(list.length, details.length) }, (_, at) => {
    const left = fitRow(list[at] ?? emptyRow, width);
    const rest = " ".repeat(Math.max(width - widthOf(plain(left)), 0));
    const onClick = left.at(-1)?.onClick;
    return [
      ...left,
      { text: rest, ...(onClick && { onClick }) },
      { text: "│", dimColor: true },
      ...(details[at] ?? emptyRow),
    ];
  });
}

/** The part of a row at a column, counted from 0; what is behind its end belongs to the last one. */
export function spanAt(spans: Row, column: number): Span | undefined {
  let end = 0;
  const found = spans.find(({ text }) => {
    end += widthOf(text);
    return column < end;
  });
  return found ?? spans.at(-1);
}

/** The row without its styles. */
export function plain(spans: Row): string {
  return spans.map(({ text }) => text).join("");
}
