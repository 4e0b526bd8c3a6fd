// SPDX-License-Identifier: Apache-2.0

import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";

let stringWidth: ((text: string) => number) | undefined;

/** Loading the library takes longer than a short command, so the build gives it a file of its own. */
function loadStringWidth(): (text: string) => number {
  const bundled = fileURLToPath(new URL("string-width.cjs", import.meta.url));
  return createRequire(import.meta.url)(existsSync(bundled) ? bundled : "string-width").default;
}

/** Whether each character takes one column. */
export function isPlainAscii(text: string): boolean {
  return /^[ -~]*$/.test(text);
}

/** The number of columns that a text takes on a terminal. */
export function widthOf(text: string): number {
  if (isPlainAscii(text)) return text.length;
  stringWidth ??= loadStringWidth();
  return stringWidth(text);
}

let segments: Intl.Segmenter | undefined;

/** A text that is wider than this, cut to exactly that width with `…` at its end. */
export function cutToWidth(text: string, width: number): string {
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
