// SPDX-License-Identifier: Apache-2.0

import { readFileSync } from "node:fs";
import { join } from "node:path";

/** The examples for Node in the manual, as one program, and what it should print. */
export interface PageProgram {
  readonly text: string;
  readonly prints: string;
}

/** @param endpoint stands in for localhost:2379 */
export function pageProgram(endpoint: string): PageProgram {
  const lines = blocks("docs/node.md", "js");
  const prints = [...lines.matchAll(/console\.log\(.*\/\/ (.*)$/gm)].map(([, line]) => `${line}\n`);
  return { text: lines.replaceAll("localhost:2379", endpoint), prints: prints.join("") };
}

/** The blocks of a page with one of the marks, one after the other. */
export function blocks(page: string, marks: string): string {
  const text = readFileSync(join(import.meta.dirname, "../../..", page), "utf8");
  const found = text.matchAll(new RegExp(`^\`\`\`(?:${marks})\\n(.*?)^\`\`\`$`, "gms"));
  return [...found].map(([, block]) => block).join("");
}
