// SPDX-License-Identifier: Apache-2.0
// The README's table of faults. It is derived from bench/fault-comparison.md, whose rows may run separately.

import { partOf, rowsOf, table } from "../pages.ts";
import { HEAD, valuesOf } from "./report.ts";

/** The table with each flag's results, whose cells begin with them. */
const PART_OF_FLAG = { "--early-apply": "early-all", "--redirect-clients": "redirect-all" };

/** The rows that the README quotes, with their names there, and the flag that improves them. */
export const QUOTED_ROWS = new Map<string, readonly [string, (keyof typeof PART_OF_FLAG)?]>([
  ["kill-leader", ["crashes"]],
  ["early-slow-wal-leader", ["has a slow disk", "--early-apply"]],
  ["early-stalled-wal-leader", ["has a stalled disk", "--early-apply"]],
  ["partition-leader", ["is partitioned", "--redirect-clients"]],
  ["pause-leader", ["is paused"]],
]);
/** Their published figures are the medians of this many runs. */
export const QUOTED_RUNS = 3;

export function faultHeadline(page: string): string {
  /** A negative `server` counts from the end of a cell. */
  const cell = (part: string, name: string, server: number): string => {
    const row = rowsOf(partOf(page, part)).find(([first]) => first === name);
    const value = (column: string) => Number(valuesOf(row?.[HEAD.indexOf(column)]).at(server));
    const [failed, gap] = [value("failed, %"), value("watch gap, s")];
    if (Number.isNaN(failed)) return "not measured";
    return `${failed} %, ${value("p99, ms")} ms, ${gap.toFixed(1)} s`;
  };
  return table(
    ["The leader", "etcd", "etcdx", "etcdx with a flag"],
    [...QUOTED_ROWS].map(([name, [text, flag]]) => {
      const part = flag === "--early-apply" ? PART_OF_FLAG[flag] : "all";
      const flagged = flag
        ? `\`${flag}\`: ${cell(PART_OF_FLAG[flag], name, 0)}`
        : "no flag applies";
      return [text, cell(part, name, -1), cell(part, name, -2), flagged];
    }),
  );
}
