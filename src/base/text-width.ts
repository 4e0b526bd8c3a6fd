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
