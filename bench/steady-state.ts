// SPDX-License-Identifier: Apache-2.0
// The steady state at one load, with all clusters at the same time. See bench/method.md.

import { availableParallelism } from "node:os";
import { trackMachineLoad } from "../test/support/harness/process-cpu.ts";
import type { Options } from "./options.ts";
import { anonymousMegabytes } from "./process-memory.ts";
import { caption, comparisonTable, type Figure, type Start } from "./report.ts";
import { allEnded, repeatStarts, STARTS } from "./starts.ts";
import { mean, median, p99, sum } from "./statistics.ts";
import { Plane, WINDOW_SECONDS, type Window } from "./steady-plane.ts";

const MINUTE_SECONDS = 60;
const DURATION_SECONDS = 120;
/** A run of at least this length is judged from its fifth minute on. */
export const LONG_RUN_SECONDS = 270;
const MEMORY_SAMPLE_MS = 1000;
/** For one to four clusters, the nodes per CPU with which they use about 60 % of the machine. */
const NODES_PER_CPU = [500, 200, 100, 50];
const SETUP_SECONDS_PER_CLUSTER = 3;

export const FIRST_MINUTE = "first minute: ";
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
const PEAK_MEMORY_ROW = "peak anonymous memory of a member in the whole run, MiB";
const { cpu, writeP99, list, failures } = STEADY_ROWS;
const FIRST_MINUTE_ROWS: readonly string[] = [cpu, writeP99, list, failures];

function nodesOf({ nodes, commands, parallel = 1 }: Options): number {
  const perCpu = NODES_PER_CPU[commands.length * parallel - 1];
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

function judgedFromSecond(duration: number): number {
  if (duration >= LONG_RUN_SECONDS) return 4 * MINUTE_SECONDS;
  return duration > MINUTE_SECONDS ? MINUTE_SECONDS : 0;
}

/** A window belongs to the period in which it begins. A run of at most a minute has one set of rows. */
export function figuresByPeriod(windows: readonly Window[], duration: number): Figure[] {
  if (duration <= MINUTE_SECONDS) return figuresOf(windows);
  const beginMs = (at: number) => sum(windows.slice(0, at).map(({ millis }) => millis));
  const firstAfter = (second: number) => {
    const found = windows.findIndex((_, at) => beginMs(at) >= second * 1000);
    // The windows of a smoke run take no time, and an overloaded cluster may begin none so late.
    return found === -1 ? windows.length - 1 : found;
  };
  const first = figuresOf(windows.slice(0, firstAfter(MINUTE_SECONDS)))
    .filter(({ row }) => FIRST_MINUTE_ROWS.includes(row))
    .map(({ row, value }) => ({ row: FIRST_MINUTE + row, value }));
  const judged = figuresOf(windows.slice(firstAfter(judgedFromSecond(duration))));
  // No failure may fall between the two periods.
  const failed = sum(windows.slice(firstAfter(MINUTE_SECONDS)).map((window) => window.failures));
  return [...judged.map((it) => (it.row === failures ? { ...it, value: failed } : it)), ...first];
}

/** The period of the rows that are not those of the first minute. */
export function periodText(duration: number): string {
  return `from second ${judgedFromSecond(duration)} to ${duration}`;
}

/** The most memory that any member of each plane has had. */
function trackPeaks(planes: readonly Plane[], cleanup: AsyncDisposableStack): Map<Plane, number> {
  const peaks = new Map<Plane, number>();
  const sample = () => {
    for (const plane of planes) {
      peaks.set(plane, Math.max(peaks.get(plane) ?? 0, ...plane.pids.map(anonymousMegabytes)));
    }
  };
  sample();
  cleanup.use(setInterval(sample, MEMORY_SAMPLE_MS));
  return peaks;
}

/** Measures the clusters of `count` starts at the same time. */
async function measureStarts(count: number, turn: number, options: Options) {
  const { commands, duration = DURATION_SECONDS, isSecure } = options;
  await using cleanup = new AsyncDisposableStack();
  const create = (command: (typeof commands)[number]) =>
    Plane.create(command, nodesOf(options), options, cleanup, { members: 3, isSecure });
  const groups = await allEnded(
    Array.from({ length: count }, () => allEnded(commands.map(create))),
  );
  const planes = groups.flat();
  const [busy, peaks] = [trackMachineLoad(), trackPeaks(planes, cleanup)];
  await Plane.run(planes, duration / WINDOW_SECONDS, options, turn);
  const busyPercent = busy();
  await Promise.all(planes.map((plane) => plane.endLoad()));
  const figures = (plane: Plane): Figure[] => [
    ...figuresByPeriod(plane.windows, duration),
    { row: PEAK_MEMORY_ROW, value: peaks.get(plane) ?? Number.NaN },
  ];
  const starts = groups.map((group) => group.map(figures));
  await Promise.all(planes.map((plane) => plane.verify()));
  return { starts, busyPercent };
}

export async function compareSteady(options: Options) {
  const { duration = DURATION_SECONDS, starts = STARTS, parallel = 1, isSecure } = options;
  const busyPercents: number[] = [];
  const measured: Start[] = [];
  const comparison = await repeatStarts("steady", options, async (start) => {
    if (start === measured.length) {
      const batch = await measureStarts(Math.min(parallel, starts - start), start, options);
      measured.push(...batch.starts);
      busyPercents.push(batch.busyPercent);
    }
    return measured[start] ?? [];
  });
  const members = isSecure ? "Three members with mutual TLS" : "Three members";
  const load = `${members} under the load of ${nodesOf(options).toLocaleString("en-US")} nodes`;
  const busy = `the CPUs were ${mean(busyPercents).toFixed(0)} % busy`;
  return { comparison, conditions: `${load}, ${periodText(duration)}; ${busy}` };
}

export function steadySeconds(options: Options) {
  const { starts = STARTS, duration = DURATION_SECONDS, parallel = 1, commands } = options;
  const setup = starts * SETUP_SECONDS_PER_CLUSTER * commands.length;
  return Math.ceil(starts / parallel) * duration + setup;
}

export function listSteadyState() {
  return [{ name: "steady", text: "the fixed-rate load of a Kubernetes control plane" }];
}

export async function runSteadyState(_names: readonly string[], options: Options) {
  const { comparison, conditions } = await compareSteady(options);
  console.log(`\n${caption(conditions, comparison)}\n\n${comparisonTable(comparison)}\n`);
}
