// SPDX-License-Identifier: Apache-2.0
//
// Reads samples from the lines of Prometheus' text format.

import { escapeForScreen } from "./terminal-text.ts";

export interface Series {
  /** Safe to print; empty for a label that the series lacks. */
  readonly label: (key: string) => string;
  readonly value: number;
}

/** The value of a metric without labels; undefined if it is missing, or no finite number. */
export function valueIn(lines: readonly string[], name: string): number | undefined {
  const line = lines.find((candidate) => candidate.startsWith(`${name} `));
  return line !== undefined && Number.isFinite(numberIn(line)) ? numberIn(line) : undefined;
}

/** The series of a metric that has labels. */
export function seriesOf(lines: readonly string[], name: string): Series[] {
  return lines
    .filter((line) => line.startsWith(`${name}{`) && Number.isFinite(numberIn(line)))
    .map((line) => {
      const pairs = line.matchAll(/(\w+)="((?:[^"\\]|\\.)*)"/g);
      const labels = new Map(Array.from(pairs, ([, key, text]) => [key, text]));
      const label = (key: string): string =>
        escapeForScreen(labels.get(key)?.replace(/\\(.)/g, "$1") ?? "");
      return { label, value: numberIn(line) };
    });
}

/** The value at the end of a sample's line. */
export function numberIn(line: string): number {
  return Number(line.slice(line.lastIndexOf(" ") + 1));
}
