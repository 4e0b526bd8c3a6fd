// SPDX-License-Identifier: Apache-2.0
// The results of a large store. Each server and size has a file, since a run can take hours.

import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { table, VERSION_AND_MACHINE } from "../pages.ts";
import type { StepResult } from "./store.ts";

/** Below this, a cost at the smallest size is mostly noise. */
const COST_MIN = 0.1;

export interface Life {
  readonly server: string;
  readonly gigabytes: number;
  readonly steps: Record<string, StepResult>;
  /** Whether all steps have run, and the contents were right. */
  isVerified: boolean;
}

const TITLES: Record<Exclude<keyof StepResult, "failures">, string> = {
  seconds: "duration, s",
  cpuSeconds: "CPU time, s",
  writtenGigabytes: "written, GB",
  memoryMegabytes: "anonymous memory, MiB",
  slowestMillis: "slowest request, ms",
};
type Measure = keyof typeof TITLES;

export function saveLife(directory: string, life: Life): void {
  mkdirSync(directory, { recursive: true });
  const name = `${life.server.replaceAll(/[^\w.]+/g, "-")}-${life.gigabytes}.json`;
  writeFileSync(join(directory, name), JSON.stringify(life, undefined, 2));
}

export function savedLives(directory: string): Life[] {
  const read = (name: string): Life => JSON.parse(readFileSync(join(directory, name), "utf8"));
  return readdirSync(directory).map(read);
}

function cell(result: StepResult | undefined, measure: Measure): string {
  const text = result?.[measure]?.toLocaleString("en-US", {
    maximumSignificantDigits: 3,
    maximumFractionDigits: 2,
    roundingPriority: "lessPrecision",
  });
  const failures = measure === "slowestMillis" ? result?.failures : 0;
  return failures ? `${text}; ${failures} failed` : (text ?? "");
}

/** Names the costs per gigabyte that more than double from the first size to the last. */
function growth(lives: readonly Life[]): string[] {
  const [first, last] = [lives[0], lives.at(-1)];
  if (first === undefined || last === undefined || first === last) return [];
  const grown = Object.entries(first.steps).flatMap(([step, small]) =>
    (["seconds", "cpuSeconds", "writtenGigabytes"] as const).flatMap((measure) => {
      const before = Math.max(small[measure] ?? 0, COST_MIN) / first.gigabytes;
      const factor = (last.steps[step]?.[measure] ?? 0) / last.gigabytes / before;
      return factor > 2
        ? `${step} (${TITLES[measure].split(",")[0]}, ${factor.toFixed(1)} times)`
        : [];
    }),
  );
  const range = `from ${first.gigabytes} to ${last.gigabytes} GB`;
  return [
    `Costs of ${first.server} per gigabyte that more than double ${range}: ${grown.join("; ") || "none"}.`,
  ];
}

/** A table for each measure, with the sizes of the subject first. */
export function lifeTables(all: readonly Life[], subject: string): string {
  const rank = ({ server }: Life): string => (server === subject ? "" : server);
  const lives = all.toSorted((a, b) => rank(a).localeCompare(rank(b)) || a.gigabytes - b.gigabytes);
  const steps = [...new Set(lives.flatMap((life) => Object.keys(life.steps)))];
  const heads = lives.map(
    ({ server, gigabytes, isVerified }) =>
      `${server}, ${gigabytes} GB${isVerified ? "" : " (incomplete)"}`,
  );
  const tables = (Object.keys(TITLES) as Measure[]).map((measure) => {
    const rows = steps.map((step) => [step, ...lives.map((it) => cell(it.steps[step], measure))]);
    const filled = rows.filter((row) => row.slice(1).some((text) => text !== ""));
    return table([TITLES[measure], ...heads], filled);
  });
  const own = lives.filter(({ server }) => server === subject);
  return [`Single measurements with ${VERSION_AND_MACHINE}.`, ...tables, ...growth(own)].join(
    "\n\n",
  );
}
