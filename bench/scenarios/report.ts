// SPDX-License-Identifier: Apache-2.0

import { median, type Total } from "../cluster/report.ts";
import type { Figure } from "./scenario.ts";

/** The median of each row and server, from the figures of all rounds. NaN if a server lacks the row. */
export function medians(servers: readonly (readonly Figure[])[]): Total[] {
  const rows = new Set(servers.flat().map(({ row }) => row));
  return [...rows].map((name) => ({
    name,
    values: servers.map((figures) =>
      median(figures.filter(({ row }) => row === name).map(({ value }) => value)),
    ),
  }));
}

/** Describes the figures that exceed their limits. One bad round is enough. */
export function violations(figures: readonly Figure[]): string[] {
  return figures
    .filter(({ value, limit }) => limit !== undefined && !(value <= limit))
    .map(({ row, value, limit }) => `${row}: ${value}, but at most ${limit} is allowed`);
}
