// SPDX-License-Identifier: Apache-2.0
// Which servers of a row are compared in which table.

import { type Cells, table } from "../pages.ts";
import {
  type CaseResult,
  cellsOf,
  formatResults,
  type Group,
  gapToleranceSeconds,
  HEAD,
  type KubernetesObservation,
  type KubernetesView,
  mergeResults,
  type Observation,
  type Outcome,
  TOLERANCE,
} from "./report.ts";
import { updateSummary } from "./summary.ts";

/** `redirecting` is the subject with `--redirect-clients`, and `early` with `--early-apply`. */
export type Role = "subject" | "reference" | "redirecting" | "early" | "baseline";

export interface RowResult<Seen> {
  readonly name: string;
  readonly outcomes: Partial<Record<Role, Outcome<Seen>>>;
}

export interface Results {
  readonly go: RowResult<Observation>[];
  readonly early?: RowResult<Observation>[];
  readonly kubernetes: RowResult<KubernetesObservation>[];
}

const KUBERNETES_HEAD = ["fault", "failed, %", "watch gap, s", "failed `/readyz`, %"];

const EARLY_GROUPS: readonly Group[] = ["faulty", "all", "healthy"];

/** A cell is bold if the subject is worse with `--early-apply` than without. */
function earlyRows({ early = [] }: Results, group: Group): Cells[] {
  return early.map(({ name, outcomes }) => {
    const servers = [outcomes.early, outcomes.subject, outcomes.reference];
    return cellsOf({ name, outcomes: servers.filter((each) => each !== undefined) }, group);
  });
}

/** The rows that have an outcome for each of the roles. */
function select({ go }: Results, ...roles: readonly Role[]): CaseResult[] {
  return go
    .map(({ name, outcomes }) => ({
      name,
      outcomes: roles.flatMap((role) => outcomes[role] ?? []),
    }))
    .filter(({ outcomes }) => outcomes.length === roles.length);
}

/** Each value is bold if it is worse than the next one by more than the tolerance. */
function kubernetesCells({ name, outcomes }: RowResult<KubernetesObservation>): Cells {
  const servers = [outcomes.redirecting, outcomes.subject, outcomes.reference];
  const cell = (
    of: (seen: KubernetesView) => number,
    tolerance: (hasElections: boolean) => number,
  ) => {
    const values = servers.map((own, at) => {
      if (own?.kind !== "measured") return own?.kind ?? "-";
      const next = servers[at + 1];
      const isWorse =
        next?.kind === "measured" &&
        of(own) > of(next) + tolerance(own.elections > 0 && next.elections > 0);
      return isWorse ? `**${of(own).toFixed(1)}**` : of(own).toFixed(1);
    });
    return values.join(" / ");
  };
  const points = () => TOLERANCE.failedPercent;
  return [
    name,
    cell((seen) => seen.failedPercent, points),
    cell((seen) => seen.watchGapMillis / 1000, gapToleranceSeconds),
    cell((seen) => seen.failedProbesPercent, points),
  ];
}

export function formatComparisons(results: Results): string {
  const paired = select(results, "subject", "reference");
  const comparisons = {
    "Subject / reference": paired.length > 0 ? paired : select(results, "subject"),
    "With --redirect-clients / without": select(results, "redirecting", "subject"),
    "Subject / baseline": select(results, "subject", "baseline"),
  };
  const sections = Object.entries(comparisons)
    .filter(([, rows]) => rows.length > 0)
    .flatMap(([title, rows]) => [`## ${title}`, formatResults(rows)]);
  if (results.early !== undefined) {
    sections.push("## With --early-apply / without / reference");
    for (const group of EARLY_GROUPS)
      sections.push(`Clients of ${group} members:`, table(HEAD, earlyRows(results, group)));
  }
  if (results.kubernetes.length > 0) {
    sections.push(
      "## kube-apiserver: with --redirect-clients / without / reference",
      table(KUBERNETES_HEAD, results.kubernetes.map(kubernetesCells)),
    );
  }
  return sections.join("\n\n");
}

/** Puts the comparisons with the reference into the page, and keeps its other rows. The rest is only printed. */
export function mergeComparisons(
  page: string,
  results: Results,
  order: readonly string[],
  run: string,
): string {
  return updateSummary(mergeResults(page, select(results, "subject", "reference"), order, run));
}
