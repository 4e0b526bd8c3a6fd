// SPDX-License-Identifier: Apache-2.0
// Whether etcdx is better than etcd under a fault, equal or worse. It is derived from the published
// cells, so that the rows of earlier runs count too.

import { type Cells, optionalPartOf, replacePart, rowsOf, table } from "../pages.ts";
import {
  GROUPS,
  gapToleranceSeconds,
  HEAD,
  hasHighP99,
  TOLERANCE,
  valuesOf,
  worseRowsOf,
} from "./report.ts";
import { runOf, runsCaption } from "./runs.ts";

export const VERDICTS = ["better", "equal", "worse"] as const;
export type Verdict = (typeof VERDICTS)[number];

const NO_FAULT = "none";
const LEASES_COLUMN = HEAD.indexOf("leases lost");
const GROUP_TITLES = { healthy: "clients of healthy members", all: "clients with all endpoints" };

export function toleranceOf(cells: Cells, column: number): number {
  const gap = gapToleranceSeconds(valuesOf(cells.at(-1)).every((elections) => elections > 0));
  const { failedPercent, elections } = TOLERANCE;
  return [0, gap, gap, gap, gap * 1000, failedPercent, 0, elections][column] ?? 0;
}

export function cellVerdict(cells: Cells, column: number): Verdict {
  if (cells[column]?.startsWith("**")) return "worse";
  const [subject, reference] = valuesOf(cells[column]);
  // In tenths, as the cells are rounded, since 1.1 - 0.6 exceeds 0.5 in floating point.
  const isBetter = Math.round((reference - subject) * 10) > toleranceOf(cells, column) * 10;
  return isBetter ? "better" : "equal";
}

/** One worse cell makes a row worse, whatever the others say. */
export function rowVerdict(cells: Cells): Verdict {
  const verdicts = cells.map((_, column) => cellVerdict(cells, column));
  if (verdicts.includes("worse")) return "worse";
  return verdicts.includes("better") ? "better" : "equal";
}

/** The rows of a published table that have a fault and figures. */
export function faultRows(part: string): Cells[] {
  return rowsOf(part).filter(([name, gap]) => name !== NO_FAULT && !Number.isNaN(valuesOf(gap)[0]));
}

/** The names of the published rows that are worse than etcd's for any clients. */
export function worseRows(page: string): string[] {
  const rows = GROUPS.flatMap((group) => faultRows(optionalPartOf(page, group)));
  return rows.filter((cells) => rowVerdict(cells) === "worse").map(([name = ""]) => name);
}

function summaryOf(page: string): string {
  const columns = GROUPS.map((group) => ({
    title: GROUP_TITLES[group === "all" ? "all" : "healthy"],
    rows: faultRows(optionalPartOf(page, group)),
  })).filter(({ rows }) => rows.length > 0);
  const count = (text: string, holds: (cells: Cells) => boolean) => [
    text,
    ...columns.map(({ rows }) => `${rows.filter(holds).length} of ${rows.length}`),
  ];
  const loses = (server: 0 | 1) => (cells: Cells) => valuesOf(cells[LEASES_COLUMN])[server] > 0;
  const counts = table(
    ["faults under which", ...columns.map(({ title }) => title)],
    [
      ...VERDICTS.map((it) => count(`etcdx is ${it}`, (cells) => rowVerdict(cells) === it)),
      count("etcdx has more than twice etcd's p99", hasHighP99),
      count("etcdx loses leases", loses(0)),
      count("etcd loses leases", loses(1)),
    ],
  );
  const all = optionalPartOf(page, "all");
  const names = rowsOf(all).map(([name = ""]) => name);
  return [
    counts,
    `Worse than etcd: ${worseRowsOf(columns.flatMap(({ rows }) => rows))}.`,
    runsCaption(names, (name) => runOf(all, name)),
  ].join("\n\n");
}

export function updateSummary(page: string): string {
  return replacePart(page, "summary", () => summaryOf(page));
}
