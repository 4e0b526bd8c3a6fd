// SPDX-License-Identifier: Apache-2.0

import { localTime } from "../base/local-time.ts";
import { cutToWidth, widthOf } from "../base/text-width.ts";

export { bytesText, countText, millisecondsText, spanText } from "../base/quantity-text.ts";

export { escapeForScreen as escapeForTerminal, isReadable } from "../base/terminal-text.ts";
export { widthOf };

/** Pads or truncates a text to an exact width; `…` replaces the rest. */
export function fitLeft(text: string, width: number): string {
  if (width <= 0) return "";
  const own = widthOf(text);
  return own <= width ? text + " ".repeat(width - own) : cutToWidth(text, width);
}

/** Pads or truncates a text to an exact width, aligned to the right. */
export function fitRight(text: string, width: number): string {
  const own = widthOf(text);
  return own <= width ? " ".repeat(width - own) + text : cutToWidth(text, width);
}

/** A URL of at most this width. A longer one loses the end of its host, and keeps its port. */
export function fitUrl(url: string, width: number): string {
  if (widthOf(url) <= width) return url;
  const port = /:\d+$/.exec(url)?.[0] ?? "";
  return cutToWidth(url, width - port.length) + port;
}

/** A text of at most this width; `…` replaces its beginning. */
export function endOf(text: string, width: number): string {
  if (widthOf(text) <= width) return text;
  const characters = [...text].slice(-width);
  while (characters.length > 0 && widthOf(characters.join("")) >= width) characters.shift();
  return `…${characters.join("")}`;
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
