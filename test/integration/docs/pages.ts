// SPDX-License-Identifier: Apache-2.0

import { readFileSync } from "node:fs";
import { join } from "node:path";

export const root: string = join(import.meta.dirname, "../../..");

export interface Block {
  /** What follows the opening fence, such as `sh stopped`. */
  readonly mark: string;
  readonly text: string;
}

/** The code blocks of a page in `docs`, or of one of its sections, without their indentation. */
export function blocksOf(page: string, heading?: string): Block[] {
  const whole = readFileSync(join(root, "docs", page), "utf8");
  const text =
    heading === undefined
      ? whole
      : [/^## /m, /^###? /m]
          .flatMap((headings) => whole.split(headings))
          .find((section) => section.startsWith(`${heading}\n`));
  if (text === undefined) throw new Error(`${page} has no section "${heading}"`);
  return [...text.matchAll(/^( *)```([^\n]+)\n(.*?)^\1```$/gms)].map(
    ([, indent = "", mark = "", body = ""]) => ({
      mark,
      text: body.replace(new RegExp(`^${indent}`, "gm"), ""),
    }),
  );
}
