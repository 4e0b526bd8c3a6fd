// SPDX-License-Identifier: Apache-2.0
// Results as Markdown. Every list of servers has the subject first, then the references.

import { type Cells, headRowOf, rowsOf, table, VERSION_AND_MACHINE } from "./pages.ts";
import { estimate, geometricMean, isLevel, mean, SAMPLES_MIN } from "./statistics.ts";

export const LEVEL = "level";
export const NOT_KNOWN = "not known";
/** An interval that includes 1, but also this ratio or its inverse, does not show that two servers are alike. */
const LEVEL_RATIO_MAX = 1.5;

/** One measured value of one server in one start. */
export interface Figure {
  /** Ends with the unit. */
  readonly row: string;
  readonly value: number;
  /** If etcdx exceeds it, the benchmark fails. */
  readonly limit?: number;
}

/** The figures of each server. */
export type Start = readonly (readonly Figure[])[];

export interface Comparison {
  readonly names: readonly string[];
  readonly starts: readonly Start[];
}

/** NaN if the server lacks the row. */
export function valueIn(start: Start, server: number, row: string): number {
  return start[server]?.find((figure) => figure.row === row)?.value ?? Number.NaN;
}

export function rowNames({ starts }: Comparison): string[] {
  return [...new Set(starts.flat(2).map(({ row }) => row))];
}

/** The comparison of some of the servers, by position. */
export function among({ names, starts }: Comparison, isShown: (at: number) => boolean): Comparison {
  const shown = <T>(servers: readonly T[]) => servers.filter((_, at) => isShown(at));
  return { names: shown(names), starts: starts.map(shown) };
}

function valueCell(row: string, values: readonly number[]): string {
  // Geometric, so that the ratio of two cells is the row's ratio. That would hide one start with many failures.
  const value = values.includes(0) || row.includes("failed") ? mean(values) : geometricMean(values);
  return Number.isNaN(value) ? "" : value.toLocaleString("en-US", { maximumSignificantDigits: 3 });
}

/** Empty unless there is an interval. */
export function ratioCell(ratios: readonly number[]): string {
  const found = estimate(ratios);
  if (found === undefined) return "";
  const text = (value: number) => value.toFixed(2);
  const cell = `${text(found.ratio)} (${text(found.low)}–${text(found.high)})`;
  if (!isLevel(found)) return `**${cell}**`;
  const isWide = Math.max(found.high, 1 / found.low) > LEVEL_RATIO_MAX;
  return `${cell}, ${isWide ? NOT_KNOWN : LEVEL}`;
}

/** The positions of the two servers in each column of ratios: the subject, and each reference. */
export function ratioPairs({ names, starts }: Comparison): (readonly [number, number])[] {
  if (starts.length < SAMPLES_MIN) return [];
  return [...names.keys()].slice(1).map((at) => [0, at]);
}

/** The value of each server, then the ratios. */
export function cellsOf(comparison: Comparison, row: string): Cells {
  const { names, starts } = comparison;
  return [
    ...names.map((_, at) =>
      valueCell(
        row,
        starts.map((start) => valueIn(start, at, row)),
      ),
    ),
    ...ratioPairs(comparison).map(([own, other]) =>
      ratioCell(starts.map((start) => valueIn(start, own, row) / valueIn(start, other, row))),
    ),
  ];
}

export function headOf(comparison: Comparison, title = ""): Cells {
  const { names } = comparison;
  const ratios = ratioPairs(comparison).map(([, other]) =>
    names.length <= 2 ? "ratio" : `ratio to ${names[other]}`,
  );
  return [title, ...names, ...ratios.map((text) => `${text} (95 % interval)`)];
}

export function comparisonTable(comparison: Comparison, rows = rowNames(comparison)): string {
  return table(
    headOf(comparison),
    rows.map((row) => [row, ...cellsOf(comparison, row)]),
  );
}

/** The table of the rows whose names begin with `title` and a colon. */
export function prefixTable(comparison: Comparison, title: string): string {
  const prefix = `${title}: `;
  const rows = rowNames(comparison).filter((row) => row.startsWith(prefix));
  return table(
    headOf(comparison, title),
    rows.map((row) => [row.slice(prefix.length), ...cellsOf(comparison, row)]),
  );
}

function startsText({ starts }: Comparison): string {
  return starts.length === 1 ? "a single measurement" : `${starts.length} starts`;
}

/** The line above a table. */
export function caption(conditions: string, comparison: Comparison): string {
  return `${conditions}; ${startsText(comparison)} with ${VERSION_AND_MACHINE}.`;
}

/** Counts of failures stay, since latencies omit the requests that failed. */
function isUnknown([name = "", ...cells]: Cells): boolean {
  const ratios = cells.filter((cell) => cell.includes("–"));
  const isWide = ratios.length > 0 && ratios.every((cell) => cell.endsWith(NOT_KNOWN));
  return isWide && !name.includes("failed");
}

/** Removes the rows that cannot tell the servers apart from each table, and names them below it. */
export function withoutUnknownRows(section: string): string {
  const paragraphs = section.split("\n\n").flatMap((text) => {
    const names = rowsOf(text).flatMap((cells) => (isUnknown(cells) ? cells.slice(0, 1) : []));
    if (names.length === 0) return [text];
    const known = rowsOf(text).filter((cells) => !isUnknown(cells));
    return [table(headRowOf(text), known), `Too noisy to compare: ${names.join("; ")}.`];
  });
  return paragraphs.join("\n\n");
}

/** Describes the figures that exceed their limits. One bad start is enough. */
export function violations(figures: readonly Figure[]): string[] {
  return figures
    .filter(({ value, limit }) => limit !== undefined && !(value <= limit))
    .map(({ row, value, limit }) => `${row}: ${value}, but at most ${limit} is allowed`);
}

/** A part's text. The manual gets only the first reference; others, such as the last release, are printed. */
export function publishedText(
  all: Comparison,
  updatesDocs: boolean,
  textOf: (shown: Comparison) => string,
): string {
  if (!updatesDocs) return textOf(all);
  const published = among(all, (at) => at < 2);
  if (published.names.length < all.names.length) console.log(`\n${textOf(all)}`);
  return textOf(published);
}
