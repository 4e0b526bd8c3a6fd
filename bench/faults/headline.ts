// SPDX-License-Identifier: Apache-2.0
// The README's table of faults. It is derived from bench/fault-comparison.md, whose rows may run separately.

import { partOf, rowsOf, table } from "../pages.ts";
import { HEAD, valuesOf } from "./report.ts";

/** The table with each flag's results, whose cells begin with them. */
const PART_OF_FLAG = { "--early-apply": "early-all", "--redirect-clients": "redirect-all" };

/** A column of the comparison, its name in the README, and its unit. */
const FAILED = ["failed, %", "failed requests", "%"] as const;
const SLOW = ["p99, ms", "a slow request (p99)", "ms"] as const;
const GAP = ["watch gap, s", "the longest pause of a watch", "s"] as const;

interface QuotedRow {
  readonly text: string;
  readonly figures: readonly (typeof FAILED | typeof SLOW | typeof GAP)[];
  /** The flag that improves it. */
  readonly flag?: keyof typeof PART_OF_FLAG;
}

/** The rows that the README quotes. */
export const QUOTED_ROWS = new Map<string, QuotedRow>([
  ["kill-leader", { text: "crashes", figures: [FAILED] }],
  ["early-slow-wal-leader", { text: "has a slow disk", figures: [SLOW], flag: "--early-apply" }],
  [
    "early-stalled-wal-leader",
    { text: "has a stalled disk", figures: [FAILED, GAP], flag: "--early-apply" },
  ],
  [
    "partition-leader",
    { text: "is partitioned", figures: [FAILED, SLOW], flag: "--redirect-clients" },
  ],
  ["pause-leader", { text: "is paused", figures: [FAILED, GAP] }],
]);
/** Their published figures are the medians of this many runs. */
export const QUOTED_RUNS = 3;

export function faultHeadline(page: string): string {
  const rows = [...QUOTED_ROWS].flatMap(([name, { text, figures, flag }]) =>
    figures.map(([column, title, unit]) => {
      /** A negative `server` counts from the end of a cell. */
      const cell = (part: string, server: number): string => {
        const row = rowsOf(partOf(page, part)).find(([first]) => first === name);
        const value = Number(valuesOf(row?.[HEAD.indexOf(column)]).at(server));
        return Number.isNaN(value) ? "not measured" : `${value} ${unit}`;
      };
      const part = flag === "--early-apply" ? PART_OF_FLAG[flag] : "all";
      const flagged = flag ? `${cell(PART_OF_FLAG[flag], 0)} with \`${flag}\`` : "no flag applies";
      return [`${text}: ${title}`, cell(part, -1), cell(part, -2), flagged];
    }),
  );
  return table(["The leader", "etcd", "etcdx", "etcdx with a flag"], rows);
}
