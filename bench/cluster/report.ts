// SPDX-License-Identifier: Apache-2.0
// Results as Markdown. Every list of values has the subject first, then the reference, if any.

import { table } from "../pages.ts";
import type { Round } from "./go-load.ts";

export interface WorkloadResult {
  readonly name: string;
  /** The rounds of each server. */
  readonly rounds: readonly (readonly Round[])[];
}

/** A figure that belongs to no single workload. */
export interface Total {
  readonly name: string;
  readonly values: readonly number[];
}

export function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  const middle = (sorted.length - 1) / 2;
  return ((sorted[Math.floor(middle)] ?? Number.NaN) + (sorted[Math.ceil(middle)] ?? 0)) / 2;
}

type Measure = (rounds: readonly Round[]) => number;

const throughput: Measure = (rounds) => median(rounds.map((it) => it.operations / it.seconds));
const p99: Measure = (rounds) => median(rounds.map((it) => it.p99Millis));
const slowest: Measure = (rounds) => Math.max(...rounds.map((it) => it.slowestMillis));
const cpu: Measure = (rounds) => median(rounds.map((it) => it.cpuMicros / it.operations));

const columns: readonly (readonly [string, Measure])[] = [
  ["operations/s", throughput],
  ["p99, ms", p99],
  ["slowest, ms", slowest],
  ["server CPU, µs", cpu],
];

function figure(value: number): string {
  if (Number.isNaN(value)) return "";
  return value.toLocaleString("en-US", { maximumSignificantDigits: 3 });
}

function ratio([subject = Number.NaN, reference = Number.NaN]: readonly number[]): number {
  return subject / reference;
}

function times(value: number): string {
  return Number.isFinite(value) ? `${value.toFixed(2)}×` : "";
}

/** Each cell has the subject's value, the reference's, and their ratio. */
export function workloadTable(results: readonly WorkloadResult[]): string {
  const cell = (values: readonly number[]): string =>
    values.map(figure).join(" / ") + (values.length > 1 ? ` = **${times(ratio(values))}**` : "");
  return table(
    ["workload", ...columns.map(([name]) => name)],
    results.map(({ name, rounds }) => [name, ...columns.map(([, of]) => cell(rounds.map(of)))]),
  );
}

export function totalsTable(names: readonly string[], totals: readonly Total[]): string {
  const hasRatio = names.length > 1;
  return table(
    ["", ...names, ...(hasRatio ? ["ratio"] : [])],
    totals.map(({ name, values }) => [
      name,
      ...values.map(figure),
      ...(hasRatio ? [times(ratio(values))] : []),
    ]),
  );
}

/** The medians of the workloads' ratios. */
export function summaryTable(results: readonly WorkloadResult[], members: number): string {
  const ratios = (of: Measure): number[] => results.map(({ rounds }) => ratio(rounds.map(of)));
  const behind = results.filter(({ rounds }) => ratio(rounds.map(throughput)) < 1);
  return table(
    [`${results.length} workloads, ${members} ${members === 1 ? "member" : "members"}`, "ratio"],
    [
      ["median throughput", times(median(ratios(throughput)))],
      ["median p99 latency", times(median(ratios(p99)))],
      ["median server CPU per operation", times(median(ratios(cpu)))],
      ["workloads with a lower throughput", behind.map(({ name }) => name).join(", ") || "none"],
    ],
  );
}
