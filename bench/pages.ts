// SPDX-License-Identifier: Apache-2.0
// Markdown tables, and the marked parts of the manual that hold them.

import { readFileSync, writeFileSync } from "node:fs";
import { cpus } from "node:os";
import { join } from "node:path";
import manifest from "../package.json" with { type: "json" };
import { stealTime } from "./steal.ts";
import { measuredVersion } from "./version.ts";

export type Cells = readonly string[];

const ROOT = join(import.meta.dirname, "..");
const MACHINE = `${cpus().length} × ${cpus()[0]?.model}, Node ${process.versions.node}`;
export const VERSION = measuredVersion(manifest.version, readPage("CHANGELOG.md"));
/** Every caption has this. */
export const VERSION_AND_MACHINE = `etcdx ${VERSION} on ${MACHINE}`;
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

/** The paragraphs of `text` that are tables. */
export function tablesOf(text: string): string[] {
  return text.split(/\n\n+/).filter((paragraph) => paragraph.startsWith("|"));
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

/** Empty if the page does not have the part. */
export function optionalPartOf(page: string, name: string): string {
  return patternOf(name).exec(page)?.[0] ?? "";
}

/** A part without results is only the line `<!-- NAME: not measured -->`, which this replaces. */
export function replacePart(page: string, name: string, update: (old: string) => string): string {
  const markers = `<!-- ${name} -->\n<!-- end of ${name} -->`;
  const marked = page.replace(`<!-- ${name}: not measured -->`, markers);
  const text = update(partOf(marked, name));
  return marked.replace(patternOf(name), () => `\n${text}\n\n`);
}

/** Reads a file of this repository. */
export function readPage(path: string): string {
  return readFileSync(join(ROOT, path), "utf8");
}

export function updatePage(path: string, update: (page: string) => string): void {
  stealTime.requireUndisturbed(path);
  writeFileSync(join(ROOT, path), update(readPage(path)));
}
