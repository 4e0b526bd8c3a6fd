// SPDX-License-Identifier: Apache-2.0

import { readFileSync } from "node:fs";
import { join } from "node:path";

const PAGE = "docs/dev/releasing.md";

/** @throws if the table of releases lacks the version */
export function commitOf(version: string): string {
  const lines = readFileSync(join(import.meta.dirname, "../../..", PAGE), "utf8").split("\n");
  const commit = lines.find((line) => line.startsWith(`| ${version} |`))?.split("`")[1];
  if (commit === undefined) throw new Error(`add release ${version} to the table in ${PAGE}`);
  return commit;
}
