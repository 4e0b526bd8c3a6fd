// SPDX-License-Identifier: Apache-2.0
// Markdown tables, and the marked parts of the manual that hold them.

import { readFileSync, writeFileSync } from "node:fs";
import { cpus } from "node:os";
import { join } from "node:path";
import { stealTime } from "./steal.ts";

export type Cells = readonly string[];

const ROOT = join(import.meta.dirname, "..");
export const MACHINE = `${cpus().length} × ${cpus()[0]?.model}, Node ${process.versions.node}`;
export const SMOKE_NOTICE = "A smoke run only checks the program: these figures mean nothing.";

export function table(head: Cells, rows: readonly Cells[], alignment = "--:"): string {
  const rule = head.map((_, at) => (at === 0 ? "---" : alignment));
  return [head, rule, ...rows].map((row) => `| ${row.join(" | ")} |`).join("\n");
}

function linesOf(text: string): Cells[] {
  const lines = text.split("\n").filter((line) => line.startsWith("|"));
  const cells = (line: string) => line.split(/(?<!\\)\|/).slice(1, -1);
  return lines.map((line) => cells(line).map((cell) => cell.trim()));
}

/** The head of the table in `text`. */
export function headRowOf(text: string): Cells {
  return linesOf(text)[0] ?? [];
}

/** The rows of the table in `text`, without its head. */
export function rowsOf(text: string): Cells[] {
  return linesOf(text).slice(2);
}

/** Matches what is between `<!-- NAME -->` and `<!-- end of NAME -->`. */
function patternOf(name: string): RegExp {
  return new RegExp(`(?<=<!-- ${name} -->\n).*?(?=<!-- end of ${name} -->)`, "s");
}

export function partOf(page: string, name: string): string {
  const [part] = patternOf(name).exec(page) ?? [];
  if (part === undefined) throw new Error(`the page has no part "${name}"`);
  return part;
}

export function replacePart(page: string, name: string, update: (old: string) => string): string {
  const text = update(partOf(page, name));
  return page.replace(patternOf(name), () => `\n${text}\n\n`);
}

/** Reads a file of this repository. */
export function readPage(path: string): string {
  return readFileSync(join(ROOT, path), "utf8");
}

export function updatePage(path: string, update: (page: string) => string): void {
  stealTime.requireUndisturbed(path);
  writeFileSync(join(ROOT, path), update(readPage(path)));
}
