// SPDX-License-Identifier: Apache-2.0
// The tables of bench/fault-comparison.md. Each pair has the subject first, then the reference.

import { type Cells, partOf, replacePart, rowsOf, table } from "../pages.ts";
import type { Unmeasured } from "./fault.ts";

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
const OTHER_ROWS = "all that are not named below";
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
const LEASES_COLUMN = HEAD.indexOf("leases lost");

/** The values of the servers in a cell; two NaN if it has fewer than two. */
export function valuesOf(cell = ""): [number, number, ...number[]] {
  const [first, second, ...more] = /[\d.]+(?: \/ [\d.]+)+/.exec(cell)?.[0].split(" / ") ?? [];
  return [Number(first), Number(second), ...more.map(Number)];
}

function hasHighP99(cells: Cells): boolean {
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

/** Marks are derived from the cells, so that the rows of earlier runs get them too. */
function markP99(cells: Cells): Cells {
  const [plain = ""] = (cells[P99_COLUMN] ?? "").split(" (");
  const [subject, reference] = valuesOf(plain);
  const mark = hasHighP99(cells) ? ` (**${(subject / reference).toFixed(1)}×**)` : "";
  return cells.with(P99_COLUMN, plain + mark);
}

function summaryOf(groups: readonly (readonly Cells[])[]): string {
  const count = (text: string, holds: (cells: Cells) => boolean) => [
    text,
    ...groups.map((rows) => `${rows.filter(holds).length} of ${rows.length}`),
  ];
  const loses = (server: 0 | 1) => (cells: Cells) => valuesOf(cells[LEASES_COLUMN])[server] > 0;
  const counts = table(
    ["rows in which", "clients of healthy members", "clients with all endpoints"],
    [
      count("etcdx is worse than etcd by more than the tolerance", isBeyondTolerance),
      count("etcdx has more than twice etcd's p99", hasHighP99),
      count("etcdx loses leases", loses(0)),
      count("etcd loses leases", loses(1)),
    ],
  );
  return `${counts}\n\nBeyond the tolerance: ${worseRowsOf(groups.flat())}.`;
}

/** Which rows each run has measured. Rows that are not named come from the last complete run. */
function mergeRuns(old: string, names: readonly string[], isComplete: boolean, run: string) {
  const runs = new Map<string, string[]>();
  for (const [earlier = "", rows = ""] of isComplete ? [] : rowsOf(old)) {
    const kept = rows.split(", ").filter((name) => !names.includes(name));
    runs.set(earlier, kept);
  }
  runs.set(run, isComplete ? [OTHER_ROWS] : [...(runs.get(run) ?? []), ...names]);
  const rows = [...runs].flatMap(([text, own]) => (own.length > 0 ? [[text, own.join(", ")]] : []));
  return table(["versions and machine", "rows"], rows, "---");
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

/** The rows of the table `old`, each replaced by the first fresh row of its name. */
export function mergeRows(old: string, fresh: readonly Cells[], order: readonly string[]): Cells[] {
  const rows = [...fresh, ...rowsOf(old)];
  return order.flatMap((name) => rows.filter(([first]) => first === name).slice(0, 1));
}

/**
 * Puts the results into the page, and keeps its other rows. `order` has the names of all rows. A
 * row that is worse than etcd gets a line in the table of causes; a cause that was written stays.
 * `names` has all rows that this run has measured, including those of other tables.
 */
export function mergeResults(
  page: string,
  results: readonly CaseResult[],
  order: readonly string[],
  run: string,
  names = results.map(({ name }) => name),
): string {
  let text = page;
  const groups = GROUPS.map((group) => {
    const fresh = results.map((result) => cellsOf(result, group));
    const rows = mergeRows(partOf(page, group), fresh, order).map(markP99);
    text = replacePart(text, group, () => table(HEAD, rows));
    return rows;
  });
  text = replacePart(text, "summary", () => summaryOf(groups));
  text = replacePart(text, "causes", (old) => {
    const written = rowsOf(old).filter(([, cause]) => cause !== NO_CAUSE);
    const worse = groups.flat().filter(isBeyondTolerance);
    const missing = worse.map(([name = ""]) => [name, NO_CAUSE]);
    return table(["fault", "cause"], mergeRows("", [...written, ...missing], order), "---");
  });
  const isComplete = names.length === order.length;
  return replacePart(text, "runs", (old) => mergeRuns(old, names, isComplete, run));
}
