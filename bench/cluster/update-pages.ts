// SPDX-License-Identifier: Apache-2.0

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const RESULTS = /(?<=<!-- results -->\n).*?(?=\n<!-- end of results -->)/s;

function replaceResults(page: string, results: string): void {
  const path = join(import.meta.dirname, "../..", page);
  const text = readFileSync(path, "utf8");
  if (!RESULTS.test(text)) throw new Error(`${page} has no place for results`);
  writeFileSync(
    path,
    text.replace(RESULTS, () => `\n${results}\n`),
  );
}

/** Replaces the figures in the README and on the benchmark's page. */
export function updatePages(overview: string, report: string): void {
  replaceResults("README.md", overview);
  replaceResults("bench/README.md", report);
}
