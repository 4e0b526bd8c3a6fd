// SPDX-License-Identifier: Apache-2.0
// The steady state: three members under the fixed-rate load of a control plane. See bench/README.md.

import { availableParallelism } from "node:os";
import { setTimeout as delay } from "node:timers/promises";
import { CPU_PARTS, startGoLoad } from "../cluster/go-load.ts";
import { median, totalsTable } from "../cluster/report.ts";
import type { Options } from "../options.ts";
import { MACHINE, publish } from "../pages.ts";
import { trackMachineLoad } from "../process-cpu.ts";
import { anonymousMegabytes } from "../process-memory.ts";
import { compare } from "./main.ts";
import { startThree } from "./members.ts";
import type { Figure, Scenario, ScenarioContext } from "./scenario.ts";

const MIB = 1024 * 1024;
/**
 * In rounds of a workload, 40 of which take a minute by default. Minutes 2 and 3 are measured, while V8
 * still compiles, and then 6 and 7. Each measurement has two compactions.
 */
const ROUNDS = { beforeEarly: 40, beforeLate: 80, measured: 80 };
const SAMPLES = 60;
/** `--keys` at which the numbers of nodes are as named. */
const FULL_KEYS = 100_000;
/** 1,000 nodes take nearly one CPU, with the clients. */
const LARGE_LOAD_CPUS = 6;

const STEADY_ROWS = {
  writeMedianMillis: "write, median, ms",
  writeP99Millis: "write, p99, ms",
  writeP99BetweenListsMillis: "write, p99 between the lists, ms",
  readMedianMillis: "get, median, ms",
  readP99Millis: "get, p99, ms",
  watchP99Millis: "from a write to its event, p99, ms",
  listMedianMillis: "list of all pods, ms",
  failures: "failed requests",
  cpuMillisPerSecond: "CPU time of all members, ms/s",
} as const;
const EARLY_ROWS = {
  writeP99Millis: STEADY_ROWS.writeP99Millis,
  listMedianMillis: STEADY_ROWS.listMedianMillis,
  cpuMillisPerSecond: STEADY_ROWS.cpuMillisPerSecond,
  v8: `of that, ${CPU_PARTS.v8}, ms/s`,
} as const;
const STEADY_MEMORY = "anonymous memory of a member, median, MiB";
const README_ROWS = [STEADY_ROWS.writeP99Millis, STEADY_ROWS.cpuMillisPerSecond, STEADY_MEMORY];

/** The samples of one metric, by the value of its only label. */
async function scrape(endpoint: string, metric: string): Promise<Map<string, number>> {
  const text = await (await fetch(`http://${endpoint}/metrics`)).text();
  const lines = text.matchAll(new RegExp(`^${metric}(?:\\{\\w+="(.*)"\\})? (.+)$`, "gm"));
  return new Map([...lines].map(([, label = "", value]) => [label, Number(value)]));
}

async function round(nodes: number, context: ScenarioContext): Promise<Figure[]> {
  const { cleanup, seconds, signal } = context;
  const cluster = await startThree(context);
  const pids = cluster.processes.map(({ pid }) => pid);
  const load = await startGoLoad(
    [
      `-endpoints=${cluster.endpoints.map((endpoint) => `http://${endpoint}`)}`,
      `-pids=${pids}`,
      `-nodes=${Math.ceil((nodes * context.keys) / FULL_KEYS)}`,
    ],
    cleanup,
  );
  const pause = (rounds: number) => delay(rounds * seconds * 1000, undefined, { signal });
  const stop = async () => JSON.parse(await load.request("stop")) as Record<string, number>;
  await pause(ROUNDS.beforeEarly);
  await load.request("start");
  await pause(ROUNDS.measured);
  const early = await stop();
  await pause(ROUNDS.beforeLate);
  await load.request("start");
  const busyPercent = trackMachineLoad();
  const memory: number[] = [];
  for (let sample = 0; sample < SAMPLES; sample++) {
    await pause(ROUNDS.measured / SAMPLES);
    memory.push(...pids.map(anonymousMegabytes));
  }
  const seen = await stop();
  const busy = busyPercent();
  const ofMembers = (metric: string) =>
    Promise.all(cluster.endpoints.map((endpoint) => scrape(endpoint, metric)));
  const medianMib = (members: readonly Map<string, number>[], label = "") =>
    median(members.map((values) => (values.get(label) ?? 0) / MIB));
  const owned = await ofMembers("etcdx_memory_owned_bytes");
  const files = await ofMembers("etcd_mvcc_db_total_size_in_bytes");
  await load.kill();
  await cluster.sameHash();
  return [
    ...Object.entries(STEADY_ROWS).map(([key, row]) => ({ row, value: seen[key] ?? Number.NaN })),
    ...Object.entries(CPU_PARTS).map(([kind, part]) => ({
      row: `of that, ${part}, ms/s`,
      value: seen[kind] ?? 0,
    })),
    ...Object.entries(EARLY_ROWS).map(([key, row]) => ({
      row: `in minutes 2 and 3: ${row}`,
      value: early[key] ?? 0,
    })),
    { row: "use of the machine's CPUs, %", value: busy },
    { row: "store file, MiB", value: medianMib(files) },
    { row: STEADY_MEMORY, value: median(memory) },
    { row: "anonymous memory of a member, highest, MiB", value: Math.max(...memory) },
    ...[...(owned[0]?.keys() ?? [])].map((owner) => ({
      row: `at the end, \`${owner}\`, MiB`,
      value: medianMib(owned, owner),
    })),
  ];
}

const STEADY_STATES: readonly Scenario[] = [1000, 5000].map((nodes) => ({
  name: `steady-${nodes}`,
  text: `The load of a control plane with ${nodes.toLocaleString("en-US")} nodes.`,
  round: (context) => round(nodes, context),
}));

/** A smaller machine runs the larger load only on request. */
export function listSteadyStates({ only, isSmoke }: Options): readonly Scenario[] {
  const isLarge = availableParallelism() >= LARGE_LOAD_CPUS && !isSmoke;
  return isLarge || only !== undefined ? STEADY_STATES : STEADY_STATES.slice(0, 1);
}

export async function runSteadyStates(names: readonly string[], options: Options): Promise<void> {
  const selected = STEADY_STATES.filter(({ name }) => names.includes(name));
  const [rows = []] = await compare(selected, "steady state", options);
  if (!options.updatesDocs) return;
  const servers = options.commands.map(({ name }) => name);
  const conditions = `Three members under the fixed-rate load of a Kubernetes control plane with 1,000 nodes, in minutes 6 and 7 after the start. It is one run, and the p99 is lower than etcd's in some runs and higher in others. The members and the clients share one machine (CPUs: ${MACHINE}).`;
  const shown = rows.filter(({ name }) => README_ROWS.includes(name));
  publish("README.md", "steady state", `${conditions}\n\n${totalsTable(servers, shown)}`);
}
