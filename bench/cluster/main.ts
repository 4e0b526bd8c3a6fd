// SPDX-License-Identifier: Apache-2.0
// The workloads: etcd's Go client sends requests as fast as the members respond. See bench/method.md.

import type { Options } from "../options.ts";
import { type Cells, table } from "../pages.ts";
import {
  among,
  type Comparison,
  caption,
  cellsOf,
  type Figure,
  headOf,
  publishedText,
  ratioCell,
  ratioPairs,
  rowNames,
  valueIn,
} from "../report.ts";
import { isEtcdx } from "../servers.ts";
import { allEnded, repeatStarts, STARTS } from "../starts.ts";
import { median, sum } from "../statistics.ts";
import { listWorkloads, type Round, type Workload } from "./go-load.ts";
import { LoadedCluster } from "./loaded-cluster.ts";
import { alternate, FIRST_MINUTE, ROUNDS, warmUp } from "./rounds.ts";

/**
 * These measure the store, and would take too long with replication. Each runs on one member, and
 * takes about this many seconds per server and start.
 */
const STORE_ROWS: Readonly<Record<string, number>> = {
  "list-cold": 3,
  "put-index-flush": 11,
  "delete-prefix": 4,
  "list-deleted": 4,
  "list-after-delete": 6,
  queue: 4,
  "lock-prefix": 4,
};
const PUBLISHED = [
  ...["get", "list-10000", "list-old-revision", "count", "watch-fanout", "put", "put-one-caller"],
  FIRST_MINUTE,
  ...[
    "list-pages",
    "list-keys-only",
    "txn-batch",
    "txn-update",
    "lease-renew",
    ...Object.keys(STORE_ROWS),
  ],
];
const SETUP_SECONDS_PER_MEMBER = 8;
/** Waiting for background work, and verification. */
const SECONDS_BETWEEN_ROUNDS = 0.05;

export const MEDIAN_ROW = "median of the workloads";
export const MEASURES = {
  throughput: "operations/s",
  cpu: "server CPU per operation, µs",
  mainThread: "main thread per operation, µs",
  p99: "p99, ms",
} as const;

export function listWorkloadRows({ members }: Options) {
  return listWorkloads()
    .filter(({ name }) => members > 1 || name !== "put-follower")
    .map((workload) => ({ ...workload, isOptional: !PUBLISHED.includes(workload.name) }));
}

export function workloadRow(workload: string, measure: string): string {
  return `${workload}: ${measure}`;
}

/** Totals, since a median of the rounds would omit the few that contain background work. */
function figuresOf(name: string, rounds: readonly Round[], hasMainThread: boolean): Figure[] {
  const total = (of: Exclude<keyof Round, "skipped">) => sum(rounds.map((round) => round[of]));
  const figure = (measure: string, value: number) => ({ row: workloadRow(name, measure), value });
  const mainThread = total("mainThreadMicros") / total("operations");
  return [
    figure(MEASURES.throughput, total("operations") / total("seconds")),
    figure(MEASURES.cpu, total("cpuMicros") / total("operations")),
    ...(hasMainThread ? [figure(MEASURES.mainThread, mainThread)] : []),
    figure(MEASURES.p99, median(rounds.map((round) => round.p99Millis))),
  ];
}

/** The workloads that share clusters, by the number of members. */
function groupsOf(names: readonly string[], { members }: Options): Map<number, Workload[]> {
  const workloads = listWorkloads().filter(({ name }) => names.includes(name));
  return Map.groupBy(workloads, ({ name }) => (name in STORE_ROWS ? 1 : members));
}

export function compareWorkloads(names: readonly string[], options: Options): Promise<Comparison> {
  return repeatStarts("workloads", options, async (start) => {
    const servers = options.commands.map((command) => ({ command, figures: [] as Figure[] }));
    for (const [members, workloads] of groupsOf(names, options)) {
      await using cleanup = new AsyncDisposableStack();
      const plan = { ...options, members, seed: options.seed + start };
      const clusters = await allEnded(
        servers.map(({ command }) => LoadedCluster.start(command, plan, cleanup)),
      );
      const measure = async (workload: Workload): Promise<void> => {
        const results = await alternate(clusters, workload, start, options);
        for (const [at, { command, figures }] of servers.entries()) {
          if (results[at]) figures.push(...figuresOf(workload.name, results[at], isEtcdx(command)));
        }
      };
      const { cold = [], warm = [] } = Object.groupBy(workloads, ({ name }) =>
        name === FIRST_MINUTE ? "cold" : "warm",
      );
      for (const workload of cold) await measure(workload);
      if (warm.length > 0) await warmUp(clusters, options);
      for (const workload of warm) await measure(workload);
      await allEnded(clusters.map((cluster) => cluster.verify()));
    }
    return servers.map(({ figures }) => figures);
  });
}

export function workloadSeconds(names: readonly string[], options: Options): number {
  const { starts = STARTS, rounds = ROUNDS, seconds, commands } = options;
  const ordinary = 2 * rounds * (seconds + SECONDS_BETWEEN_ROUNDS);
  const setup = SETUP_SECONDS_PER_MEMBER * sum([...groupsOf(names, options).keys()]);
  const rows = sum(names.map((name) => STORE_ROWS[name] ?? ordinary));
  return starts * commands.length * (setup + rows);
}

/** A table of the workloads that have the first measure. The others follow in further columns. */
export function measureTable(
  comparison: Comparison,
  names: readonly string[],
  ...measures: readonly [string, ...string[]]
) {
  const measured = rowNames(comparison);
  const shown = names.filter((name) => measured.includes(workloadRow(name, measures[0])));
  const rows: Cells[] = shown.map((name) => [
    name,
    ...measures.flatMap((measure) => cellsOf(comparison, workloadRow(name, measure))),
  ]);
  const warm = shown.filter((name) => name !== FIRST_MINUTE);
  const medians = measures.flatMap((measure) => medianCells(comparison, warm, measure));
  if (warm.length > 2 && medians.some((cell) => cell !== "")) rows.push([MEDIAN_ROW, ...medians]);
  const further = measures.slice(1).flatMap((measure) => {
    const [, own, ...others] = headOf(comparison);
    return [`${measure}: ${own}`, ...others];
  });
  return table([...headOf(comparison, measures[0]), ...further], rows);
}

function medianCells(comparison: Comparison, names: readonly string[], measure: string): Cells {
  const keys = names.map((name) => workloadRow(name, measure));
  const ratios = ratioPairs(comparison).map(([own, other]) =>
    ratioCell(
      comparison.starts.map((start) =>
        median(keys.map((key) => valueIn(start, own, key) / valueIn(start, other, key))),
      ),
    ),
  );
  return [...comparison.names.map(() => ""), ...ratios];
}

function sectionOf(comparison: Comparison, names: readonly string[], options: Options): string {
  const { commands, members, keys, only } = options;
  const isBuild = commands.map(isEtcdx);
  const builds = among(comparison, (at) => at === 0 || isBuild[at] === true);
  const tables = [
    measureTable(comparison, names, MEASURES.throughput, MEASURES.cpu),
    measureTable(builds, only === undefined ? ["get", "put"] : names, MEASURES.mainThread),
    measureTable(comparison, names, MEASURES.p99),
  ];
  const size = members === 1 ? "One member" : `${members} members (one for the store's workloads)`;
  const conditions = `${size} with ${keys.toLocaleString("en-US")} keys`;
  // Under saturation, the p99 mostly follows from the throughput.
  const shown = only === undefined ? tables.slice(0, -1) : tables;
  return [caption(conditions, comparison), ...shown].join("\n\n");
}

export async function runWorkloads(names: readonly string[], options: Options): Promise<string> {
  const all = await compareWorkloads(names, options);
  return publishedText(all, options.updatesDocs, (shown) => sectionOf(shown, names, options));
}
