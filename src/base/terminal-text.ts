// SPDX-License-Identifier: Apache-2.0

import { type ByteText, decodeBytes } from "./byte-text.ts";
import { goQuote, goQuoteBytes } from "./go-quote.ts";

// Terminals disagree about the width of characters followed by these.
export const WIDTH_CHANGERS = /[\u{fe00}-\u{fe0f}\u{1f1e6}-\u{1f1ff}\u{1f3fb}-\u{1f3ff}]/u;
const PLAIN = /^[ -[\]-~]*$/;

/**
 * Makes text from a server safe for a terminal: no control characters and no line breaks. All
 * names, values and messages pass through here.
 */
export function escapeForTerminal(told: string | Uint8Array): string {
  if (typeof told === "string" && PLAIN.test(told)) return told;
  const quoted = typeof told === "string" ? goQuote(told) : goQuoteBytes(told);
  // Without quotes around the text, quotes in it need no escape.
  const text = quoted
    .slice(1, -1)
    .replace(/\\(.)/g, (whole, next) => (next === '"' ? next : whole));
  return text.replace(
    new RegExp(WIDTH_CHANGERS, "gu"),
    (mark) => `\\U${hex(mark).padStart(8, "0")}`,
  );
}

function hex(character: string): string {
  return (character.codePointAt(0) ?? 0).toString(16);
}

/** Whether a text has only printable characters. */
export function isReadable(text: string): boolean {
  return text.isWellFormed() && !/[^\P{Cc}\t\n\r]|\ufffd/u.test(text);
}

/**
 * A key, or a line of a value: unchanged, including backslashes, unless a terminal might interpret
 * it.
 */
export function printable(told: ByteText): string {
  // The test for ASCII spares most commands the time to load Unicode's classes.
  const isPrintable = /^[ -~]*$/.test(told) || /^[\p{L}\p{M}\p{N}\p{P}\p{S} ]*$/u.test(told);
  return isPrintable ? told : escapeForTerminal(told);
}

/** Like {@link printable}, but also escapes characters whose width terminals disagree about. */
export function escapeForScreen(told: string | Uint8Array): string {
  const text = printable(typeof told === "string" ? told : decodeBytes(told));
  return WIDTH_CHANGERS.test(text) ? escapeForTerminal(told) : text;
}

/** Like {@link printable}, for a text of several lines. */
export function printableLines(told: Uint8Array): string {
  const parts = decodeBytes(told).split(/([\n\t])/);
  return parts.map((part, at) => (at % 2 === 0 ? printable(part) : part)).join("");
}

/** Like {@link printable}, for a line of a value, which keeps its tabs. */
export function printableLine(told: ByteText): string {
  return told.split("\t").map(printable).join("\t");
}
