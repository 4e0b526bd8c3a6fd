// SPDX-License-Identifier: Apache-2.0

import { decodeBytes } from "../base/byte-text.ts";
import { localTime } from "../base/local-time.ts";
import { printable, escapeForTerminal as quoted, WIDTH_CHANGERS } from "../base/terminal-text.ts";
import { isPlainAscii, widthOf } from "../base/text-width.ts";

export { bytesText, countText, millisecondsText, spanText } from "../base/quantity-text.ts";

export { isReadable } from "../base/terminal-text.ts";
export { widthOf };

/**
 * Makes text from a server safe for the screen: no control characters, no line breaks, and nothing
 * of a disputed width. All else stays as it is, backslashes too.
 */
export function escapeForTerminal(told: string | Uint8Array): string {
  const text = printable(typeof told === "string" ? told : decodeBytes(told));
  return WIDTH_CHANGERS.test(text) ? quoted(told) : text;
}

/** Pads or truncates a text to an exact width; `…` replaces the rest. */
export function fitLeft(text: string, width: number): string {
  if (width <= 0) return "";
  const own = widthOf(text);
  return own <= width ? text + " ".repeat(width - own) : cut(text, width);
}

/** Pads or truncates a text to an exact width, aligned to the right. */
export function fitRight(text: string, width: number): string {
  const own = widthOf(text);
  return own <= width ? " ".repeat(width - own) + text : cut(text, width);
}

let segments: Intl.Segmenter | undefined;

function cut(text: string, width: number): string {
  if (isPlainAscii(text)) return `${text.slice(0, width - 1)}…`;
  segments ??= new Intl.Segmenter(undefined, { granularity: "grapheme" });
  let out = "";
  let used = 0;
  for (const { segment } of segments.segment(text)) {
    const own = widthOf(segment);
    if (used + own > width - 1) break;
    out += segment;
    used += own;
  }
  return `${out}…${" ".repeat(width - 1 - used)}`;
}

/** Wraps a text between words; rows after the first get the given indentation. */
export function wrapWords(text: string, width: number, indent = 0): string[] {
  const rows: string[] = [];
  let rest = text;
  while (rest.length > width) {
    const end = rest.lastIndexOf(" ", width);
    if (end <= indent) break;
    rows.push(rest.slice(0, end).trimEnd());
    rest = " ".repeat(indent) + rest.slice(end + 1);
  }
  return [...rows, rest];
}

/** The local time of day, `16:04:11`. */
export function timeText(ms: number): string {
  return localTime(ms).slice("2027-01-31T".length);
}
