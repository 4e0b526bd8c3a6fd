// SPDX-License-Identifier: Apache-2.0
// The steady state at one load, with all clusters at the same time. See bench/method.md.

import { availableParallelism } from "node:os";
import { trackMachineLoad } from "../test/support/harness/process-cpu.ts";
import type { Options } from "./options.ts";
import { caption, comparisonTable, type Figure } from "./report.ts";
import { allEnded, repeatStarts, STARTS } from "./starts.ts";
import { mean, median, p99, sum } from "./statistics.ts";
import { Plane, WINDOW_SECONDS, type Window } from "./steady-plane.ts";

const MINUTE_SECONDS = 60;
const DURATION_SECONDS = 120;
/** For one to four clusters, the nodes per CPU with which they use about 60 % of the machine. */
const NODES_PER_CPU = [500, 200, 100, 50];
const SETUP_SECONDS_PER_CLUSTER = 3;

const FIRST_MINUTE = "first minute: ";
export const STEADY_ROWS = {
  cpu: "CPU time of all members, ms/s",
  writeMedian: "write, median, ms",
  writeP99: "write, p99, ms",
  readP99: "get, p99, ms",
  eventP99: "from a write to its event, p99, ms",
  list: "list of all pods, ms",
  writeP99InList: "write during a list, p99, ms",
  memory: "anonymous memory of a member, MiB",
  failures: "failed requests",
} as const;
const { cpu, writeP99, list, failures } = STEADY_ROWS;
const FIRST_MINUTE_ROWS: readonly string[] = [cpu, writeP99, list, failures];

function nodesOf({ nodes, commands }: Options): number {
  const perCpu = NODES_PER_CPU[commands.length - 1];
  if (nodes !== undefined) return nodes;
  if (perCpu === undefined) throw new Error("more than four clusters at once need --nodes");
  return perCpu * availableParallelism();
}

export function figuresOf(windows: readonly Window[]): Figure[] {
  const all = (of: keyof Window) => windows.flatMap((window) => window[of]);
  const values: Record<keyof typeof STEADY_ROWS, number> = {
    cpu: sum(all("cpuMicros")) / sum(all("millis")),
    writeMedian: median(all("writes")) / 1e6,
    writeP99: p99(all("writes")) / 1e6,
    readP99: p99(all("reads")) / 1e6,
    eventP99: p99(all("events")) / 1e6,
    list: mean(all("listNanos")) / 1e6,
    writeP99InList: p99(all("writesInList")) / 1e6,
    memory: median(all("megabytes")),
    failures: sum(all("failures")),
  };
  const keys = Object.keys(values) as (keyof typeof values)[];
  return keys.map((key) => ({ row: STEADY_ROWS[key], value: values[key] }));
}

/** A window belongs to the period in which it begins. A run of at most a minute has one set of rows. */
export function figuresByPeriod(windows: readonly Window[], duration: number): Figure[] {
  if (duration <= MINUTE_SECONDS) return figuresOf(windows);
  const beginMs = (at: number) => sum(windows.slice(0, at).map(({ millis }) => millis));
  // The windows of a smoke run take no time, and an overloaded cluster may begin none after the first minute.
  const later = windows.findIndex((_, at) => beginMs(at) >= MINUTE_SECONDS * 1000);
  const split = later === -1 ? windows.length - 1 : later;
  const first = figuresOf(windows.slice(0, split))
    .filter(({ row }) => FIRST_MINUTE_ROWS.includes(row))
    .map(({ row, value }) => ({ row: FIRST_MINUTE + row, value }));
  return [...figuresOf(windows.slice(split)), ...first];
}

/** The period of the rows that are not those of the first minute. */
export function periodText(duration: number): string {
  return `from second ${duration > MINUTE_SECONDS ? MINUTE_SECONDS : 0} to ${duration}`;
}

export async function compareSteady(options: Options) {
  const { commands, duration = DURATION_SECONDS } = options;
  const windows = duration / WINDOW_SECONDS;
  const busyPercents: number[] = [];
  const comparison = await repeatStarts("steady", options, async (start) => {
    await using cleanup = new AsyncDisposableStack();
    const nodes = nodesOf(options);
    const planes = await allEnded(commands.map((it) => Plane.create(it, nodes, options, cleanup)));
    const busyPercent = trackMachineLoad();
    await Plane.run(planes, windows, options, start);
    busyPercents.push(busyPercent());
    await Promise.all(planes.map((plane) => plane.endLoad()));
    await Promise.all(planes.map((plane) => plane.verify()));
    return planes.map((plane) => figuresByPeriod(plane.windows, duration));
  });
  const load = `Three members under the load of ${nodesOf(options).toLocaleString("en-US")} nodes`;
  const busy = `the CPUs were ${mean(busyPercents).toFixed(0)} % busy`;
  return { comparison, conditions: `${load}, ${periodText(duration)}; ${busy}` };
}

export function steadySeconds({ starts = STARTS, duration = DURATION_SECONDS, commands }: Options) {
  return starts * (duration + SETUP_SECONDS_PER_CLUSTER * commands.length);
}

export function listSteadyState() {
  return [{ name: "steady", text: "the fixed-rate load of a Kubernetes control plane" }];
}

export async function runSteadyState(_names: readonly string[], options: Options) {
  const { comparison, conditions } = await compareSteady(options);
  console.log(`\n${caption(conditions, comparison)}\n\n${comparisonTable(comparison)}\n`);
}
