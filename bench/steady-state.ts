// SPDX-License-Identifier: Apache-2.0
// The steady state: all clusters run at the same time, each under the fixed-rate load of a control
// plane, so that they meet the same noise. A list takes a whole CPU, and would delay the requests of
// the other clusters. So the clusters list in turn, after a window without lists, and the latencies
// during another cluster's list are discarded. See bench/README.md.

import { availableParallelism } from "node:os";
import { setTimeout as delay } from "node:timers/promises";
import { TestCluster } from "../test/support/harness/cluster.ts";
import type { ServerCommand } from "../test/support/harness/server-command.ts";
import { startGoLoad } from "./cluster/go-load.ts";
import type { Options } from "./options.ts";
import { processCpuMicros, trackMachineLoad } from "./process-cpu.ts";
import { anonymousMegabytes } from "./process-memory.ts";
import { caption, comparisonTable, type Figure } from "./report.ts";
import { allEnded, newDirectory, repeatStarts, STARTS } from "./starts.ts";
import { balancedOrder, mean, median, p99, sum } from "./statistics.ts";

const WINDOW_SECONDS = 10;
const FIRST_MINUTE_WINDOWS = 6;
const DURATION_SECONDS = 120;
/** Requests that a list has delayed end within this time after it. */
const AFTER_LIST_MS = 100;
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
const { cpu, writeP99, list, failures } = STEADY_ROWS;
const FIRST_MINUTE_ROWS: readonly string[] = [cpu, writeP99, list, failures];

/** In nanoseconds. */
interface Latencies {
  readonly writes: readonly number[];
  readonly reads: readonly number[];
  readonly events: readonly number[];
  readonly failures: number;
}

interface Window extends Latencies {
  readonly listNanos: number;
  readonly writesInList: readonly number[];
  readonly megabytes: number;
  readonly cpuMicros: number;
  readonly millis: number;
}

type Plane = Awaited<ReturnType<typeof startPlane>>;

async function startPlane(command: ServerCommand, options: Options, cleanup: AsyncDisposableStack) {
  const directory = newDirectory(options.parentDir, cleanup);
  const cluster = await TestCluster.start([command, command, command], directory);
  cleanup.defer(() => cluster.dispose());
  const urls = cluster.endpoints.map((endpoint) => `http://${endpoint}`);
  const load = await startGoLoad([`-endpoints=${urls}`, `-nodes=${nodesOf(options)}`], cleanup);
  const pids = cluster.processes.map(({ pid }) => pid);
  const take = async () => JSON.parse(await load.request("take")) as Latencies;
  const cpuMicros = () => sum(pids.map(processCpuMicros));
  return { cluster, load, pids, take, cpuMicros, windows: [] as Window[] };
}

function nodesOf({ nodes, commands }: Options): number {
  const perCpu = NODES_PER_CPU[commands.length - 1];
  if (nodes !== undefined) return nodes;
  if (perCpu === undefined) throw new Error("more than four clusters at once need --nodes");
  return perCpu * availableParallelism();
}

/** Adds a window to each plane: a time without lists, which ends at `listsAtMs`, and then one list each. */
async function measureWindow(planes: readonly Plane[], listsAtMs: number, signal: AbortSignal) {
  const [beginMs, cpuBefore] = [performance.now(), planes.map((plane) => plane.cpuMicros())];
  await delay(Math.max(0, listsAtMs - beginMs), undefined, { signal });
  const takeAll = () => Promise.all(planes.map((plane) => plane.take()));
  const takes = [await takeAll()];
  const lists: number[] = [];
  for (const { load } of planes) {
    lists.push(Number(await load.request("list")));
    await delay(AFTER_LIST_MS);
    takes.push(await takeAll());
  }
  for (const [at, plane] of planes.entries()) {
    const own = takes.flatMap((take) => take[at] ?? []);
    plane.windows.push({
      ...(own[0] as Latencies),
      failures: sum(own.map((take) => take.failures)),
      listNanos: lists[at] ?? Number.NaN,
      writesInList: own[at + 1]?.writes ?? [],
      megabytes: median(plane.pids.map(anonymousMegabytes)),
      cpuMicros: plane.cpuMicros() - (cpuBefore[at] ?? 0),
      millis: performance.now() - beginMs,
    });
  }
}

function figuresOf(windows: readonly Window[]): Figure[] {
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

/** A run that ends within the first minute has one set of rows. */
function figuresByPeriod(windows: readonly Window[]): Figure[] {
  if (windows.length <= FIRST_MINUTE_WINDOWS) return figuresOf(windows);
  const first = figuresOf(windows.slice(0, FIRST_MINUTE_WINDOWS))
    .filter(({ row }) => FIRST_MINUTE_ROWS.includes(row))
    .map(({ row, value }) => ({ row: FIRST_MINUTE + row, value }));
  return [...figuresOf(windows.slice(FIRST_MINUTE_WINDOWS)), ...first];
}

export async function compareSteady(options: Options) {
  const { commands, signal, duration = DURATION_SECONDS } = options;
  const windowMs = options.isSmoke ? 0 : WINDOW_SECONDS * 1000;
  const windows = duration / WINDOW_SECONDS;
  const busyPercents: number[] = [];
  const comparison = await repeatStarts("steady", options, async (start) => {
    await using cleanup = new AsyncDisposableStack();
    const planes = await allEnded(commands.map((each) => startPlane(each, options, cleanup)));
    await Promise.all(planes.map(({ load }) => load.request("start")));
    const [beginMs, busyPercent] = [performance.now(), trackMachineLoad()];
    for (let window = 1; window <= windows; window++) {
      const order = balancedOrder(planes, start + window);
      await measureWindow(order, beginMs + window * windowMs, signal);
    }
    busyPercents.push(busyPercent());
    await Promise.all(planes.map(({ load }) => load.kill()));
    await Promise.all(planes.map(({ cluster }) => cluster.sameHash()));
    return planes.map((plane) => figuresByPeriod(plane.windows));
  });
  const from = windows > FIRST_MINUTE_WINDOWS ? FIRST_MINUTE_WINDOWS * WINDOW_SECONDS : 0;
  const load = `Three members under the load of ${nodesOf(options).toLocaleString("en-US")} nodes`;
  const busy = `the CPUs were ${mean(busyPercents).toFixed(0)} % busy`;
  return { comparison, conditions: `${load}, from second ${from} to ${duration}; ${busy}` };
}

export function steadySeconds({ starts = STARTS, duration = DURATION_SECONDS, commands }: Options) {
  return starts * (duration + SETUP_SECONDS_PER_CLUSTER * commands.length);
}

export function listSteadyState() {
  return [{ name: "steady", text: "the fixed-rate load of a Kubernetes control plane" }];
}

export async function runSteadyState(_names: readonly string[], options: Options) {
  const { comparison, conditions } = await compareSteady(options);
  return `${caption(conditions, comparison)}\n\n${comparisonTable(comparison)}`;
}
