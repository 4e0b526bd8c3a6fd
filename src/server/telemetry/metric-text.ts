// SPDX-License-Identifier: Apache-2.0

import type { MetricSpec } from "./metric-spec.ts";

/** Go writes numbers in this half-open range without an exponent: 0.0001 to 999999. */
const PLAIN_EXPONENT_MIN = -4;
const PLAIN_EXPONENT_END = 6;
const PLAIN_INTEGERS_END = 10 ** PLAIN_EXPONENT_END;

/** The state of a histogram for output. */
export interface HistogramState {
  readonly bounds: readonly number[];
  /** Observations per bucket, not cumulative, with one more than there are bounds. */
  readonly counts: ArrayLike<number>;
  readonly sum: number;
}

/** One child of a metric: its label values in the order of the table, and its value. */
export type Sample =
  | { readonly labels: readonly string[]; readonly value: number }
  | { readonly labels: readonly string[]; readonly histogram: HistogramState };

/** etcd's content type for the text. */
export const METRICS_CONTENT_TYPE =
  "text/plain; version=0.0.4; charset=utf-8; escaping=underscores";

/**
 * Writes one metric like Prometheus' Go client: labels sorted by name, series by their values.
 * Without samples the metric is left out.
 */
export function formatFamily(name: string, spec: MetricSpec, samples: readonly Sample[]): string {
  if (samples.length === 0) return "";
  const type = (spec.type === "gauge" ? spec.exposedAs : undefined) ?? spec.type;
  const order = [...spec.labels.entries()].sort(([, a], [, b]) => compare(a, b));
  const series = samples
    .map((sample) => ({ sample, key: order.map(([at]) => sample.labels[at]).join("\u0000") }))
    .sort((a, b) => compare(a.key, b.key));
  let out = `# HELP ${name} ${escapeHelp(spec.help)}\n# TYPE ${name} ${type}\n`;
  for (const { sample } of series) {
    const labels = order.map(([at, label]) => formatPair(label, sample.labels[at])).join(",");
    out +=
      "histogram" in sample
        ? formatHistogram(name, labels, sample.histogram)
        : `${name}${braces(labels)} ${formatGoFloat(sample.value)}\n`;
  }
  return out;
}

function formatHistogram(name: string, labels: string, state: HistogramState): string {
  const prefix = `${name}_bucket{${labels === "" ? "" : `${labels},`}`;
  let out = "";
  let total = 0;
  for (const [at, bound] of [...state.bounds, Number.POSITIVE_INFINITY].entries()) {
    total += state.counts[at] ?? 0;
    out += `${prefix}le="${formatGoFloat(bound)}"} ${formatGoFloat(total)}\n`;
  }
  out += `${name}_sum${braces(labels)} ${formatGoFloat(state.sum)}\n`;
  return `${out}${name}_count${braces(labels)} ${formatGoFloat(total)}\n`;
}

function braces(labels: string): string {
  return labels === "" ? "" : `{${labels}}`;
}

function formatPair(name: string, value = ""): string {
  return `${name}="${escapeLabel(value)}"`;
}

function escapeHelp(text: string): string {
  return text.replaceAll("\\", "\\\\").replaceAll("\n", "\\n");
}

function escapeLabel(text: string): string {
  return escapeHelp(text).replaceAll('"', '\\"');
}

function compare(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

/** Writes a number like Prometheus' Go client: Go's shortest form of format g. */
export function formatGoFloat(value: number): string {
  if (Number.isNaN(value)) return "NaN";
  if (!Number.isFinite(value)) return value > 0 ? "+Inf" : "-Inf";
  if (value === 0) return "0";
  // Most values are counts.
  if (Number.isInteger(value) && value > -PLAIN_INTEGERS_END && value < PLAIN_INTEGERS_END) {
    return String(value);
  }
  const [mantissa = "", exponentText = "0"] = value.toExponential().split("e");
  const exponent = Number(exponentText);
  if (exponent >= PLAIN_EXPONENT_MIN && exponent < PLAIN_EXPONENT_END) return String(value);
  const sign = exponent < 0 ? "-" : "+";
  return `${mantissa}e${sign}${String(Math.abs(exponent)).padStart(2, "0")}`;
}
