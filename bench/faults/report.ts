// SPDX-License-Identifier: Apache-2.0
// The tables of bench/fault-comparison.md. Each pair has the subject first, then the reference.

import { type Cells, optionalPartOf, replacePart, rowsOf, table } from "../pages.ts";
import type { Unmeasured } from "./fault.ts";
import { mergeRows, mergeTable } from "./runs.ts";

/** What a group of clients saw; test/interop/go/load/observe.go measures it. */
export interface View {
  readonly writeGapMillis: number;
  readonly readGapMillis: number;
  readonly watchGapMillis: number;
  readonly p99Millis: number;
  readonly failedPercent: number;
  readonly leasesLost: number;
  readonly leases: number;
}

export interface Observation {
  readonly healthy: View;
  readonly all: View;
  /** Only in the rows for `--early-apply`. */
  readonly faulty?: View;
  readonly elections: number;
}

/** What the clients of a kube-apiserver saw; kubernetes-load.ts measures it. */
export interface KubernetesView {
  readonly failedPercent: number;
  readonly watchGapMillis: number;
  /** Of the requests for `/readyz`. */
  readonly failedProbesPercent: number;
}

export interface KubernetesObservation extends KubernetesView {
  readonly elections: number;
}

export type Outcome<Seen = Observation> =
  | ({
      readonly kind: "measured";
      readonly evidence: string;
      readonly busyPercent: number;
    } & Seen)
  | Unmeasured;

export interface CaseResult {
  readonly name: string;
  readonly outcomes: readonly Outcome[];
}

export type Group = "healthy" | "all" | "faulty";

/** By how much the subject may exceed the reference. An election timeout is 1 to 2 s, at random. */
export const TOLERANCE = {
  gapMillis: 500,
  gapMillisWithElections: 1000,
  failedPercent: 10,
  elections: 1,
};
/** A p99 above this multiple of the reference's is marked, also within the tolerance. */
const P99_FACTOR_MAX = 2;
const REASON_CHARACTERS_MAX = 160;
export const GROUPS: readonly Group[] = ["healthy", "all"];
const NO_CAUSE = "Not measured yet.";
export const HEAD = [
  "fault",
  "write gap, s",
  "read gap, s",
  "watch gap, s",
  "p99, ms",
  "failed, %",
  "leases lost",
  "elections",
];
const P99_COLUMN = HEAD.indexOf("p99, ms");

/** The values of the servers in a cell; two NaN if it has fewer than two. */
export function valuesOf(cell = ""): [number, number, ...number[]] {
  const [first, second, ...more] = /[\d.]+(?: \/ [\d.]+)+/.exec(cell)?.[0].split(" / ") ?? [];
  return [Number(first), Number(second), ...more.map(Number)];
}

export function hasHighP99(cells: Cells): boolean {
  const [subject, reference] = valuesOf(cells[P99_COLUMN]);
  return subject > P99_FACTOR_MAX * reference;
}

function isBeyondTolerance(cells: Cells): boolean {
  return cells.some((cell) => cell.startsWith("**"));
}

/** Names the rows in which the first server is worse than the second. */
export function worseRowsOf(rows: readonly Cells[]): string {
  const names = new Set(rows.filter(isBeyondTolerance).map(([name]) => `\`${name}\``));
  return [...names].join(", ") || "no row";
}

function markP99(cells: Cells): Cells {
  const plain = cells[P99_COLUMN] ?? "";
  const [subject, reference] = valuesOf(plain);
  const mark = hasHighP99(cells) ? ` (**${(subject / reference).toFixed(1)}×**)` : "";
  return cells.with(P99_COLUMN, plain + mark);
}

export function gapToleranceSeconds(hasElections: boolean): number {
  return TOLERANCE[hasElections ? "gapMillisWithElections" : "gapMillis"] / 1000;
}

export function cellsOf({ name, outcomes }: CaseResult, group: Group): Cells {
  const measured = outcomes.filter((outcome) => outcome.kind === "measured");
  const missing = outcomes.find((outcome) => outcome.kind !== "measured");
  if (missing !== undefined) return [name, missing.kind, ...HEAD.slice(2).map(() => "")];
  const views = measured.flatMap((each) => {
    const view = each[group];
    return view === undefined ? [] : { ...each, ...view };
  });
  const cell = (of: (seen: View & Observation) => number, tolerance: number, digits = 0) => {
    const values = views.map(of);
    const [subject = 0, reference = Number.POSITIVE_INFINITY] = values;
    const text = values.map((value) => value.toFixed(digits)).join(" / ");
    return subject > reference + tolerance ? `**${text}**` : text;
  };
  const gapSeconds = gapToleranceSeconds(measured.every(({ elections }) => elections > 0));
  return [
    name,
    cell((seen) => seen.writeGapMillis / 1000, gapSeconds, 1),
    cell((seen) => seen.readGapMillis / 1000, gapSeconds, 1),
    cell((seen) => seen.watchGapMillis / 1000, gapSeconds, 1),
    cell((seen) => seen.p99Millis, gapSeconds * 1000),
    cell((seen) => seen.failedPercent, TOLERANCE.failedPercent, 1),
    `${cell((seen) => seen.leasesLost, 0)} of ${views[0]?.leases}`,
    cell((seen) => seen.elections, TOLERANCE.elections),
  ];
}

function evidenceOf(outcome: Outcome): string {
  if (outcome.kind === "measured") return outcome.evidence;
  const reason = outcome.reason.replace(/[\s|]+/g, " ").slice(0, REASON_CHARACTERS_MAX);
  return `${outcome.kind}: ${reason}`;
}

function loadOf(outcomes: readonly Outcome[]): string {
  const percents = outcomes.map((each) => (each.kind === "measured" ? each.busyPercent : "-"));
  return `${percents.join(" / ")} % busy`;
}

export function formatResults(results: readonly CaseResult[]): string {
  const rows = (group: Group) => results.map((result) => markP99(cellsOf(result, group)));
  return [
    "Clients of healthy members:",
    table(HEAD, rows("healthy")),
    "Clients with all endpoints:",
    table(HEAD, rows("all")),
    `Beyond the tolerance: ${worseRowsOf(GROUPS.flatMap(rows))}.`,
    results
      .map(
        ({ name, outcomes }) =>
          `${name}: ${outcomes.map(evidenceOf).join(" / ")}; ${loadOf(outcomes)}`,
      )
      .join("\n"),
  ].join("\n\n");
}

/**
 * Puts the results into the tables, and keeps their other rows.
 * `order` has the names of all rows. A row that is worse than etcd gets a line in the table of
 * causes; a cause that was written stays.
 */
export function mergeResults(
  page: string,
  results: readonly CaseResult[],
  order: readonly string[],
  run: string,
): string {
  if (results.length === 0) return page;
  let text = page;
  for (const group of GROUPS) {
    const fresh = results.map((result) => markP99(cellsOf(result, group)));
    const merged = (old: string) => mergeTable(old, HEAD, fresh, order, run);
    text = replacePart(text, group, merged);
  }
  const worse = GROUPS.flatMap((it) => rowsOf(optionalPartOf(text, it))).filter(isBeyondTolerance);
  return replacePart(text, "causes", (old) => {
    const written = rowsOf(old).filter(([, cause]) => cause !== NO_CAUSE);
    const missing = worse.map(([name = ""]) => [name, NO_CAUSE]);
    return table(["fault", "cause"], mergeRows("", [...written, ...missing], order), "---");
  });
}
