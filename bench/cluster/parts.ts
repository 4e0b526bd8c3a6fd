// SPDX-License-Identifier: Apache-2.0
// The parts of a run. Each starts its own clusters, one for each server, and alternates between
// them, so that a slow period of the machine affects all of them.

import { setTimeout as delay } from "node:timers/promises";
import type { ServerCommand } from "../../test/support/harness/server-command.ts";
import { processCpuMicros } from "../process-cpu.ts";
import { ROUND_SECONDS, type Round, type RoundSize } from "./go-load.ts";
import { type ClusterPlan, LoadedCluster } from "./loaded-cluster.ts";
import { MEMORY_AT_END, MEMORY_HIGHEST, type Total, type WorkloadResult } from "./report.ts";
import { createThrottledDisk, type ThrottledDisk } from "./throttled-disk.ts";

export interface Plan extends RoundSize, Omit<ClusterPlan, "isSecure"> {
  readonly commands: readonly ServerCommand[];
  readonly rounds: number;
  /** Ends the run after the current round. */
  readonly signal: AbortSignal;
}

export interface PartResult {
  readonly workloads: readonly WorkloadResult[];
  readonly totals: readonly Total[];
}

export const TLS_ROWS = ["tls-idle", "tls-get", "tls-put"];
export const DISK_ROWS = ["disk-3000-iops", "disk-500-iops", "disk-other-writes"];
/** A part of its own: with the history of the others, its round would end before the removal begins. */
export const COMPACTION_ROWS = ["disk-compaction"];

const OTHER_WRITES = [
  "put-one-caller",
  "put-new-keys",
  "put-1mb",
  "txn-update",
  "txn-batch",
  "lease",
];
/**
 * Factors that make the rounds of these workloads long enough for a flush of the key index, which
 * follows as many changes as there are keys, and at most 262,144.
 */
const LONG_ROUNDS: Readonly<Record<string, number>> = { put: 6, "put-new-keys": 6, "txn-batch": 4 };
const FAST_IOPS = 3000;
const SLOW_IOPS = 500;
/** Longer than either server delays a commit of its store. */
const SETTLE_MS = 1500;
const SETTLE_PERIODS_MAX = 10;
const IDLE_MS = 10_000;
/**
 * A throttled disk has one long round, which contains a whole flush of the key index. A flush
 * begins after as many puts as there are keys, so a round with its warm-up has slightly more.
 */
const DISK = { secondsFactor: 10, callers: 256 };

async function measure(cluster: LoadedCluster, row: string, workload: string, plan: Plan) {
  plan.signal.throwIfAborted();
  const round = await cluster.run(workload, plan);
  const rate = (round.operations / round.seconds).toFixed(1);
  const cpu = (round.cpuMicros / round.operations).toFixed(1);
  console.error(`  ${row}, ${cluster.name}: ${rate}/s, ${cpu} µs CPU`);
  return round;
}

async function alternate(
  clusters: readonly LoadedCluster[],
  name: string,
  plan: Plan,
): Promise<WorkloadResult> {
  const rounds = clusters.map((): Round[] => []);
  for (let count = 0; count < plan.rounds; count++) {
    for (const [at, cluster] of clusters.entries()) {
      rounds[at]?.push(await measure(cluster, name, name.replace(/^tls-/, ""), plan));
    }
  }
  return { name, rounds };
}

async function startClusters(plan: Plan, isSecure: boolean, cleanup: AsyncDisposableStack) {
  const clusters: LoadedCluster[] = [];
  for (const command of plan.commands) {
    clusters.push(await LoadedCluster.start(command, { ...plan, isSecure }, cleanup));
  }
  return clusters;
}

function cpuMicros({ pids }: LoadedCluster): number {
  return pids.reduce((sum, pid) => sum + processCpuMicros(pid), 0);
}

/** Clusters without TLS. The totals include what a member does after a round has ended. */
export async function plainPart(names: readonly string[], plan: Plan): Promise<PartResult> {
  await using cleanup = new AsyncDisposableStack();
  const clusters = await startClusters(plan, false, cleanup);
  const workloads: WorkloadResult[] = [];
  let peaks = clusters.map(() => 0);
  for (const name of names) {
    const seconds = plan.seconds * (LONG_ROUNDS[name] ?? 1);
    workloads.push(await alternate(clusters, name, { ...plan, seconds }));
    peaks = clusters.map((each, at) => Math.max(peaks[at] ?? 0, each.anonymousMegabytes()));
  }
  const total = (name: string, of: (cluster: LoadedCluster) => number): Total => ({
    name,
    values: clusters.map(of),
  });
  const totals = [
    total("CPU time of all members, s", (each) => cpuMicros(each) / 1e6),
    { name: MEMORY_HIGHEST, values: peaks },
    total(MEMORY_AT_END, (each) => each.anonymousMegabytes()),
  ];
  for (const cluster of clusters) await cluster.verify();
  return { workloads, totals };
}

/** Clusters with mutual TLS on all ports, and a tenth of the keys. */
export async function tlsPart(names: readonly string[], plan: Plan): Promise<PartResult> {
  await using cleanup = new AsyncDisposableStack();
  const clusters = await startClusters({ ...plan, keys: plan.keys / 10 }, true, cleanup);
  const workloads: WorkloadResult[] = [];
  for (const name of names) {
    if (name !== "tls-idle") workloads.push(await alternate(clusters, name, plan));
  }
  if (!names.includes("tls-idle")) return { workloads, totals: [] };
  const idleMs = IDLE_MS * Math.min(1, plan.seconds / ROUND_SECONDS);
  await delay(idleMs / 2);
  const before = clusters.map(cpuMicros);
  await delay(idleMs);
  const values = clusters.map((each, at) => (cpuMicros(each) - (before[at] ?? 0)) / idleMs);
  return { workloads, totals: [{ name: "tls-idle: CPU time of all members, ms/s", values }] };
}

/** The bytes written, once the work that a round has left in the background has ended. */
async function settledBytes(disk: ThrottledDisk, plan: Plan): Promise<number> {
  for (let period = 0; period < SETTLE_PERIODS_MAX; period++) {
    const before = disk.writtenBytes();
    await delay(SETTLE_MS * Math.min(1, plan.seconds / ROUND_SECONDS));
    if (disk.writtenBytes() === before) break;
  }
  return disk.writtenBytes();
}

/** Puts, while the values that earlier puts to random keys have replaced are removed. */
async function duringCompaction(cluster: LoadedCluster, disk: ThrottledDisk, plan: Plan) {
  const half = { ...plan, seconds: plan.seconds / 2 };
  disk.limit(cluster.pids, FAST_IOPS);
  await cluster.run("put", half);
  disk.limit(cluster.pids, SLOW_IOPS);
  await cluster.compact();
  return measure(cluster, "disk-compaction", "put", half);
}

/** One member, which has a disk to itself as in production. */
export async function diskPart(names: readonly string[], plan: Plan): Promise<PartResult> {
  const rows = names.map((name) => ({ name, rounds: [] as Round[][], values: [] as number[] }));
  const long = { ...plan, seconds: plan.seconds * DISK.secondsFactor, callers: DISK.callers };
  for (const command of plan.commands) {
    await using cleanup = new AsyncDisposableStack();
    let disk: ThrottledDisk;
    try {
      disk = createThrottledDisk(plan.parentDir, cleanup);
    } catch (error) {
      console.error(`SKIPPED: ${names.join(", ")}: they need root, loop devices and cgroups.`);
      console.error(`Use --dir with a directory on a slow volume instead. ${error}`);
      return { workloads: [], totals: [] };
    }
    const one = { ...plan, members: 1, isSecure: false, parentDir: disk.directory };
    const cluster = await LoadedCluster.start(command, one, cleanup);
    for (const { name, rounds, values } of rows) {
      if (name === "disk-compaction") {
        rounds.push([await duringCompaction(cluster, disk, long)]);
        continue;
      }
      disk.limit(cluster.pids, name === "disk-500-iops" ? SLOW_IOPS : FAST_IOPS);
      const before = disk.writtenBytes();
      if (name !== "disk-other-writes") rounds.push([await measure(cluster, name, "put", long)]);
      else for (const each of OTHER_WRITES) await measure(cluster, name, each, plan);
      values.push(((await settledBytes(disk, plan)) - before) / 1e6);
    }
  }
  return {
    workloads: rows.flatMap(({ name, rounds }) => (rounds.length > 0 ? { name, rounds } : [])),
    totals: rows.flatMap(({ name, values }) =>
      values.length > 0 ? { name: `${name}: written to the device, MB`, values } : [],
    ),
  };
}
