// SPDX-License-Identifier: Apache-2.0
// Results as Markdown. Every list of values has the subject first, then the reference, if any.

import { table } from "../pages.ts";
import { CPU_PARTS, type Round } from "./go-load.ts";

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

export const MEMORY_HIGHEST = "anonymous memory of a member, highest after a workload, MiB";
export const MEMORY_AT_END = "anonymous memory of a member at the end, MiB";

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

/** Divides the CPU time per operation of the workloads with less throughput or more CPU time. */
export function cpuTable(results: readonly WorkloadResult[]): string {
  const kinds = Object.keys(CPU_PARTS) as (keyof typeof CPU_PARTS)[];
  const part = (kind: (typeof kinds)[number], rounds: readonly Round[]): string =>
    figure(median(rounds.map((it) => (it.threadMicros[kind] ?? 0) / it.operations)));
  const behind = results.filter((each) => isSlower(each) || ratio(each.rounds.map(cpu)) > 1);
  return table(
    ["server CPU of the rows that are behind, µs", ...Object.values(CPU_PARTS)],
    behind.map(({ name, rounds }) => [
      name,
      ...kinds.map((kind) => rounds.map((each) => part(kind, each)).join(" / ")),
    ]),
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

function medianRatio(results: readonly WorkloadResult[], of: Measure): string {
  return times(median(results.map(({ rounds }) => ratio(rounds.map(of)))));
}

function isSlower({ rounds }: WorkloadResult): boolean {
  return ratio(rounds.map(throughput)) < 1;
}

/** The medians of the workloads' ratios. */
export function summaryTable(results: readonly WorkloadResult[], members: number): string {
  const behind = results.filter(isSlower);
  return table(
    [`${results.length} workloads, ${members} ${members === 1 ? "member" : "members"}`, "ratio"],
    [
      ["median throughput", medianRatio(results, throughput)],
      ["median p99 latency", medianRatio(results, p99)],
      ["median server CPU per operation", medianRatio(results, cpu)],
      ["workloads with a lower throughput", behind.map(({ name }) => name).join(", ") || "none"],
    ],
  );
}

export interface Conditions {
  /** The reference server, with its version. */
  readonly reference: string;
  readonly members: number;
  readonly keys: number;
  readonly machine: string;
}

/** The README's three figures, for a reader who does not know the workloads. */
export function headline(
  results: readonly WorkloadResult[],
  totals: readonly Total[],
  { reference, members, keys, machine }: Conditions,
): string {
  const memory = (name: string): string => {
    const [subject = Number.NaN, other = Number.NaN] =
      totals.find((total) => total.name === name)?.values ?? [];
    return `${figure(subject)} MiB (etcd: ${figure(other)} MiB)`;
  };
  const slower = results.filter(isSlower).length;
  const delayed = results.filter(({ rounds }) => ratio(rounds.map(p99)) > 1).length;
  return [
    `One run of ${results.length} workloads (reads, writes, lists, watches, leases and locks) against etcdx and ${reference}.`,
    `Each cluster has ${members} members and starts with ${keys.toLocaleString("en-US")} keys, with fsync on and without TLS.`,
    `The members and etcd's Go client share one machine (CPUs: ${machine}).`,
    "",
    `- **Throughput:** ${medianRatio(results, throughput)} etcd's, as the median of the workloads. It is lower than etcd's in ${slower} of them.`,
    `- **Latency (p99):** ${medianRatio(results, p99)} etcd's, as the median of the workloads. It is higher than etcd's in ${delayed} of them.`,
    `- **Memory of a member,** without cached files: up to ${memory(MEMORY_HIGHEST)} after a workload, and ${memory(MEMORY_AT_END)} at the end.`,
  ].join("\n");
}
