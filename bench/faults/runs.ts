// SPDX-License-Identifier: Apache-2.0
// A table of faults with its caption. Single rows can be measured again, so the caption names the
// run of most rows, and lists the rows of other runs.

import { type Cells, rowsOf, table } from "../pages.ts";

const MOST_ROWS = /^Measured with (.*)\.$/m;
const OTHER_ROWS = /^- (`.*`): (.*)\.$/gm;

/** The versions and the machine with which the row `name` of a published table was measured. */
export function runOf(part: string, name: string): string {
  const listed = [...part.matchAll(OTHER_ROWS)].find(([, rows]) => rows?.includes(`\`${name}\``));
  return listed?.[2] ?? MOST_ROWS.exec(part)?.[1] ?? "";
}

export function runsCaption(names: readonly string[], runOfRow: (name: string) => string): string {
  const runs = [...Map.groupBy(names, runOfRow)];
  const [most, ...others] = runs.sort(([, a], [, b]) => b.length - a.length);
  const caption = `Measured with ${most?.[0]}.`;
  if (others.length === 0) return caption;
  const lines = others.map(([run, own]) => `- ${own.map((it) => `\`${it}\``).join(", ")}: ${run}.`);
  return [caption, "These rows are of other runs:", lines.join("\n")].join("\n\n");
}

/** The rows of the table `old`, each replaced by the first fresh row of its name. */
export function mergeRows(old: string, fresh: readonly Cells[], order: readonly string[]): Cells[] {
  const rows = [...fresh, ...rowsOf(old)];
  return order.flatMap((name) => rows.filter(([first]) => first === name).slice(0, 1));
}

/** The published table `old` with the fresh rows of `run`. `order` has the names of all rows. */
export function mergeTable(
  old: string,
  head: Cells,
  fresh: readonly Cells[],
  order: readonly string[],
  run: string,
): string {
  const rows = mergeRows(old, fresh, order);
  const isFresh = (name: string) => fresh.some(([first]) => first === name);
  const names = rows.map(([name = ""]) => name);
  const caption = runsCaption(names, (name) => (isFresh(name) ? run : runOf(old, name)));
  return `${table(head, rows)}\n\n${caption}`;
}
