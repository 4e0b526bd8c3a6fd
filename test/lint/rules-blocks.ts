// SPDX-License-Identifier: Apache-2.0
// The blocks that commands write into documents, between `<!-- NAME -->` and `<!-- end of NAME -->`,
// or between `<!-- NAME: written by … -->` and `<!-- /NAME -->`.

import type { SourceFile, Violation } from "./source-files.ts";

const BLOCK = /^<!-- ([\w-]+)(?:: written by .*)? -->\n([\s\S]*?)^<!-- (end of |\/)\1 -->/gm;
/** A table cell that begins with a number, and is no sentence. */
const FIGURE = /\| \**\d[^|\n]*(?<!\.) \|/;
const VERSION = /etcdx \d+\.\d+\.\d+/;

function problemOf(content: string, isMeasured: boolean): string | undefined {
  const lines = content.split("\n").filter((line) => line.trim() !== "");
  const isTableHead = lines.length <= 2 && lines.every((line) => line.startsWith("|"));
  if (isTableHead) return "is empty";
  if (isMeasured && FIGURE.test(content) && !VERSION.test(content))
    return "has figures, but no version of etcdx";
  return undefined;
}

export function checkBlocks(documents: readonly SourceFile[]): Violation[] {
  return documents.flatMap(({ path, text }) =>
    [...text.matchAll(BLOCK)].flatMap(({ 1: name, 2: content = "", 3: end, index }) => {
      const problem = problemOf(content, end === "end of ");
      const line = text.slice(0, index).split("\n").length;
      return problem ? [{ path, line, message: `the generated block "${name}" ${problem}` }] : [];
    }),
  );
}
