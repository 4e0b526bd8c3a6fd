// SPDX-License-Identifier: Apache-2.0
// This build against other builds, and against itself. The true ratio to itself is 1, so that column
// shows whether the intervals are honest.

import { compareWorkloads, MEASURES, workloadRow, workloadSeconds } from "./cluster/main.ts";
import type { Options } from "./options.ts";
import { rowsOf } from "./pages.ts";
import { among, type Comparison, caption, comparisonTable, LEVEL, NOT_KNOWN } from "./report.ts";
import { compareSteady, STEADY_ROWS, steadySeconds } from "./steady-state.ts";

const WORKLOADS = ["list-10000", "put"];
const STEADY = [STEADY_ROWS.cpu, STEADY_ROWS.writeP99, STEADY_ROWS.list, STEADY_ROWS.memory];
const DURATION_SECONDS = 30;

function withItself(options: Options): Options {
  const [subject, ...others] = options.commands;
  if (subject === undefined) throw new Error("builds need a subject");
  const commands = [subject, ...others, { ...subject, name: `${subject.name} again` }];
  return { ...options, commands, members: 1, duration: options.duration ?? DURATION_SECONDS };
}

export function listBuilds() {
  return [{ name: "builds", text: "this build against those of --against, and against itself" }];
}

export function buildsSeconds(options: Options): number {
  return steadySeconds(withItself(options)) + workloadSeconds(WORKLOADS, withItself(options));
}

/** A table for the other builds, if there are any, and one for the last server, which is the subject again. */
export function buildTables(comparison: Comparison, rows: string[]): string[] {
  const tableOf = (isShown: (at: number) => boolean) =>
    comparisonTable(among(comparison, isShown), rows);
  const last = comparison.names.length - 1;
  const itself = tableOf((at) => at === 0 || at === last);
  const ratios = rowsOf(itself).flatMap(([, , , ratio]) => (ratio ? [ratio] : []));
  const level = ratios.filter((ratio) => ratio.endsWith(LEVEL) || ratio.endsWith(NOT_KNOWN));
  const count = `${level.length} of ${ratios.length} intervals include the true ratio of 1`;
  return [
    ...(last > 1 ? [tableOf((at) => at < last)] : []),
    `Against itself in the same run, ${ratios.length > 0 ? count : "without intervals"}:`,
    itself,
  ];
}

export async function runBuilds(_names: readonly string[], given: Options): Promise<void> {
  const options = withItself(given);
  const { comparison: steady, conditions } = await compareSteady(options);
  const { names, starts: saturated } = await compareWorkloads(WORKLOADS, options);
  const starts = steady.starts
    .slice(0, saturated.length)
    .map((start, at) => start.map((own, server) => [...own, ...(saturated[at]?.[server] ?? [])]));
  const rows = WORKLOADS.flatMap((name) =>
    [MEASURES.throughput, MEASURES.cpu].map((measure) => workloadRow(name, measure)),
  );
  const head = caption(`${conditions}. The workloads ran on one member`, { names, starts });
  const tables = buildTables({ names, starts }, [...STEADY, ...rows]);
  console.log(`\n${[head, ...tables].join("\n\n")}\n`);
}
