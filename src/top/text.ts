// SPDX-License-Identifier: Apache-2.0

import { decodeBytes } from "../base/byte-text.ts";
import { localTime } from "../base/local-time.ts";
import { printable, escapeForTerminal as quoted, WIDTH_CHANGERS } from "../base/terminal-text.ts";
import { isPlainAscii, widthOf } from "../base/text-width.ts";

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

/** The same, aligned to the right. */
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

const UNITS = ["B", "kB", "MB", "GB", "TB"];

/** `1.4 GB`, in the decimal units of etcd's own tables. */
export function bytesText(bytes: number): string {
  let value = bytes;
  let unit = 0;
  while (value >= 999.5 && unit < UNITS.length - 1) {
    value /= 1000;
    unit++;
  }
  const digits = unit > 0 && value < 9.95 ? 1 : 0;
  return `${value.toFixed(digits)} ${UNITS[unit]}`;
}

/** `12,845,551`. */
export function countText(count: number): string {
  return String(Math.round(count)).replace(/\B(?=(?:\d{3})+$)/g, ",");
}

/** `0.9 ms`, `1.2 s`. */
export function millisecondsText(ms: number): string {
  if (ms >= 999.5) return `${(ms / 1000).toFixed(1)} s`;
  return `${ms < 9.95 ? ms.toFixed(1) : Math.round(ms)} ms`;
}

/** `12 s`, `3 min 20 s`, `2 h 5 min`, `3 d 4 h`. */
export function spanText(ms: number): string {
  const seconds = Math.max(0, Math.floor(ms / 1000));
  const pairs: readonly (readonly [number, string, number, string])[] = [
    [86_400, "d", 3600, "h"],
    [3600, "h", 60, "min"],
    [60, "min", 1, "s"],
  ];
  for (const [large, largeName, small, smallName] of pairs) {
    if (seconds < large) continue;
    const rest = Math.floor((seconds % large) / small);
    const first = `${Math.floor(seconds / large)} ${largeName}`;
    return rest === 0 ? first : `${first} ${rest} ${smallName}`;
  }
  return `${seconds} s`;
}

/** The local time of day, `16:04:11`. */
export function timeText(ms: number): string {
  return localTime(ms).slice("2027-01-31T".length);
}
