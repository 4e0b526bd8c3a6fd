// SPDX-License-Identifier: Apache-2.0
// The tables of docs/fault-comparison.md. Each pair has the subject first, then the reference.

import { type Cells, replacePart, rowsOf, table } from "../pages.ts";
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
  readonly elections: number;
}

export type Outcome =
  | ({
      readonly kind: "measured";
      readonly evidence: string;
      readonly busyPercent: number;
    } & Observation)
  | Unmeasured;

export interface CaseResult {
  readonly name: string;
  readonly outcomes: readonly Outcome[];
}

type Group = "healthy" | "all";

/** By how much the subject may exceed the reference. An election timeout is 1 to 2 s, at random. */
const TOLERANCE = { gapMillis: 500, gapMillisWithElections: 1000, failedPercent: 10, elections: 1 };
const REASON_CHARACTERS_MAX = 160;
const GROUPS: readonly Group[] = ["healthy", "all"];
const NO_CAUSE = "Not measured yet.";
const HEAD = [
  "fault",
  "write gap, s",
  "read gap, s",
  "watch gap, s",
  "p99, ms",
  "failed, %",
  "leases lost",
  "elections",
];

function cellsOf({ name, outcomes }: CaseResult, group: Group): Cells {
  const measured = outcomes.filter((outcome) => outcome.kind === "measured");
  const missing = outcomes.find((outcome) => outcome.kind !== "measured");
  if (missing !== undefined) return [name, missing.kind, ...HEAD.slice(2).map(() => "")];
  const cell = (of: (seen: View & Observation) => number, tolerance: number, digits = 0) => {
    const values = measured.map((each) => of({ ...each, ...each[group] }));
    const [subject = 0, reference = Number.POSITIVE_INFINITY] = values;
    const text = values.map((value) => value.toFixed(digits)).join(" / ");
    return subject > reference + tolerance ? `**${text}**` : text;
  };
  const hasElections = measured.every(({ elections }) => elections > 0);
  const gapSeconds = TOLERANCE[hasElections ? "gapMillisWithElections" : "gapMillis"] / 1000;
  return [
    name,
    cell((seen) => seen.writeGapMillis / 1000, gapSeconds, 1),
    cell((seen) => seen.readGapMillis / 1000, gapSeconds, 1),
    cell((seen) => seen.watchGapMillis / 1000, gapSeconds, 1),
    cell((seen) => seen.p99Millis, gapSeconds * 1000),
    cell((seen) => seen.failedPercent, TOLERANCE.failedPercent),
    `${cell((seen) => seen.leasesLost, 0)} of ${measured[0]?.[group].leases}`,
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
  const rows = (group: Group) => results.map((result) => cellsOf(result, group));
  return [
    "Clients of healthy members:",
    table(HEAD, rows("healthy")),
    "Clients with all endpoints:",
    table(HEAD, rows("all")),
    results
      .map(
        ({ name, outcomes }) =>
          `${name}: ${outcomes.map(evidenceOf).join(" / ")}; ${loadOf(outcomes)}`,
      )
      .join("\n"),
  ].join("\n\n");
}

/**
 * Puts the results into the page, and keeps its other rows. `order` has the names of all rows. A
 * row that is worse than etcd gets a line in the table of causes; a cause that was written stays.
 */
export function mergeResults(
  page: string,
  results: readonly CaseResult[],
  order: readonly string[],
  run: string,
): string {
  const merged = (old: string, fresh: readonly Cells[]): Cells[] => {
    const rows = [...fresh, ...rowsOf(old)];
    return order.flatMap((name) => rows.filter(([first]) => first === name).slice(0, 1));
  };
  const causes: Cells[] = [];
  let text = page;
  for (const group of GROUPS) {
    text = replacePart(text, group, (old) => {
      const rows = merged(
        old,
        results.map((result) => cellsOf(result, group)),
      );
      const worse = rows.filter((cells) => cells.some((cell) => cell.startsWith("**")));
      causes.push(...worse.map(([name = ""]) => [name, NO_CAUSE]));
      return table(HEAD, rows);
    });
  }
  text = replacePart(text, "causes", (old) => {
    const written = rowsOf(old).filter(([, cause]) => cause !== NO_CAUSE);
    return table(["fault", "cause"], merged("", [...written, ...causes]), "---");
  });
  const evidence = results.map(({ name, outcomes }) => {
    return [name, ...outcomes.map(evidenceOf), `${run}; ${loadOf(outcomes)}`];
  });
  return replacePart(text, "evidence", (old) =>
    table(["fault", "etcdx", "etcd", "run"], merged(old, evidence), "---"),
  );
}
