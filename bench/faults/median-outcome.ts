// SPDX-License-Identifier: Apache-2.0

import { median } from "../statistics.ts";
import type { Outcome } from "./report.ts";

/** Of values with one shape: the median of each number, and the first of anything else. */
function medians(values: readonly unknown[], name = ""): unknown {
  const [first] = values;
  // A median would hide a run that has lost them all.
  if (name === "leasesLost") return Math.max(...(values as number[]));
  if (typeof first === "number") return median(values as number[]);
  if (typeof first !== "object" || first === null) return first;
  const field = (key: string) => values.map((value) => (value as Record<string, unknown>)[key]);
  return Object.fromEntries(Object.keys(first).map((key) => [key, medians(field(key), key)]));
}

/** The median of each figure. One run without figures leaves the whole row without any. */
export function medianOutcome<Seen>(runs: readonly Outcome<Seen>[]): Outcome<Seen> {
  return runs.find(({ kind }) => kind !== "measured") ?? (medians(runs) as Outcome<Seen>);
}
