// SPDX-License-Identifier: Apache-2.0
// The README's table of faults. Each cell has the lowest and the highest value of its runs.

import { rowsOf, table } from "../pages.ts";
import type { Role } from "./comparisons.ts";
import type { Outcome, View } from "./report.ts";

const ROLE_OF_FLAG = { "--early-apply": "early", "--redirect-clients": "redirecting" } as const;

interface QuotedFigure {
  readonly title: string;
  readonly unit: string;
  readonly digits: number;
  readonly of: (view: View) => number;
}

const FAILED: QuotedFigure = {
  title: "failed requests",
  unit: "%",
  digits: 1,
  of: (view) => view.failedPercent,
};
const SLOW: QuotedFigure = {
  title: "a slow request (p99)",
  unit: "ms",
  digits: 0,
  of: (view) => view.p99Millis,
};
const GAP: QuotedFigure = {
  title: "the longest pause of a watch",
  unit: "s",
  digits: 1,
  of: (view) => view.watchGapMillis / 1000,
};

interface QuotedRow {
  readonly text: string;
  readonly figures: readonly QuotedFigure[];
  /** The flag that improves it. */
  readonly flag?: keyof typeof ROLE_OF_FLAG;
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
/** Their published figures need this many runs. */
export const QUOTED_RUNS = 3;

export interface QuotedRun {
  readonly name: string;
  readonly role: Role;
  readonly outcome: Outcome;
}

function rangeOf(runs: readonly QuotedRun[], { of, digits, unit }: QuotedFigure): string {
  const values = runs.flatMap(({ outcome }) =>
    outcome.kind === "measured" ? of(outcome.all) : [],
  );
  if (values.length < Math.max(runs.length, QUOTED_RUNS)) return "not measured";
  const ends = [Math.min(...values), Math.max(...values)].map((it) => Number(it.toFixed(digits)));
  return `${[...new Set(ends)].join("–")} ${unit}`;
}

/** The table `old`, with new rows for the faults of these runs. */
export function faultHeadline(old: string, runs: readonly QuotedRun[]): string {
  const rows = [...QUOTED_ROWS].flatMap(([name, { text, figures, flag }]) =>
    figures.flatMap((figure) => {
      const title = `${text}: ${figure.title}`;
      const own = Map.groupBy(
        runs.filter((run) => run.name === name),
        ({ role }) => role,
      );
      if (own.size === 0) return rowsOf(old).filter(([first]) => first === title);
      const cell = (role: Role) => rangeOf(own.get(role) ?? [], figure);
      const flagged = flag ? `${cell(ROLE_OF_FLAG[flag])} with \`${flag}\`` : "no flag applies";
      return [[title, cell("reference"), cell("subject"), flagged]];
    }),
  );
  return table(["The leader", "etcd", "etcdx", "etcdx with a flag"], rows);
}
