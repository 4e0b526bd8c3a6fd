// SPDX-License-Identifier: Apache-2.0
// Members with a delay between them, and none to their clients. The subject also runs with `--follower-commit`.

import { setTimeout as delay } from "node:timers/promises";
import { type ClusterMember, TestCluster } from "../test/support/harness/cluster.ts";
import { processCpuMicros } from "../test/support/harness/process-cpu.ts";
import type { ServerCommand } from "../test/support/harness/server-command.ts";
import { startGoLoad } from "./cluster/go-load.ts";
import type { LineProcess } from "./line-process.ts";
import type { Options } from "./options.ts";
import { caption, comparisonTable, type Figure, type Start } from "./report.ts";
import { isEtcdx, withFlags } from "./servers.ts";
import { allEnded, newDirectory, repeatStarts } from "./starts.ts";
import { balancedOrder, median, sum } from "./statistics.ts";

const ROUND_TRIPS_MS = [1, 10, 50];
const FLAG = "--follower-commit";
const DEFAULTS = { starts: 3, nodes: 200, duration: 10 };
/** The steady load runs for this long before it is measured. */
const WARM_UP_SECONDS = 5;
/** For starting one cluster, and for its single callers. */
const SERVER_SECONDS = 7;

type Latencies = Readonly<Record<"writes" | "reads" | "events" | "renewals", readonly number[]>>;

interface Limit {
  readonly roundTripMillis: number;
  readonly syncMillis: number;
}

interface Subject {
  readonly cluster: TestCluster;
  readonly load: LineProcess;
  readonly figures: Figure[];
}

const nameOf = (roundTripMs: number): string => `distant-${roundTripMs}ms`;
const millis = (row: string, nanos: readonly number[]): Figure => ({
  row: `${row}, ms`,
  value: median(nanos) / 1e6,
});

export function listDistant() {
  const text = (ms: number) => `one caller and the steady load, with a round trip of ${ms} ms`;
  return ROUND_TRIPS_MS.map((ms) => ({ name: nameOf(ms), text: text(ms) }));
}

function withDefaults(given: Options) {
  const [subject] = given.commands;
  const flagged =
    subject !== undefined && isEtcdx(subject) && !subject.words.includes(FLAG)
      ? [{ ...withFlags(subject, FLAG), name: `${subject.name} ${FLAG}` }]
      : [];
  return {
    ...given,
    commands: [...flagged, ...given.commands],
    starts: given.starts ?? DEFAULTS.starts,
    nodes: given.nodes ?? DEFAULTS.nodes,
    duration: given.isSmoke ? 1 : (given.duration ?? DEFAULTS.duration),
  };
}

export function distantSeconds(names: readonly string[], given: Options): number {
  const { commands, starts, duration } = withDefaults(given);
  return names.length * starts * (commands.length * SERVER_SECONDS + WARM_UP_SECONDS + duration);
}

/** A cluster whose members advertise relays as their peer URLs. */
async function startSubject(
  command: ServerCommand,
  relays: LineProcess,
  { nodes, parentDir }: Options,
  cleanup: AsyncDisposableStack,
): Promise<Subject> {
  const urls: string[] = [];
  const list: string[] = [];
  const prepare = async (members: readonly ClusterMember[]): Promise<void> => {
    for (const { name, ports } of members) {
      const url = `http://${await relays.request(`relay 127.0.0.1:${ports.peer}`)}`;
      urls.push(url);
      list.push(`${name}=${url}`);
    }
  };
  const argsOf = (at: number) => [
    `--initial-advertise-peer-urls=${urls[at]}`,
    `--initial-cluster=${list}`,
  ];
  const directory = newDirectory(parentDir, cleanup);
  const commands = [command, command, command];
  const cluster = await TestCluster.start(commands, directory, {
    hasDefaultTimeouts: true,
    prepare,
    argsOf,
  });
  cleanup.defer(() => cluster.dispose());
  const endpoints = cluster.endpoints.map((endpoint) => `http://${endpoint}`);
  const load = await startGoLoad([`-endpoints=${endpoints}`, `-nodes=${nodes}`], cleanup);
  return { cluster, load, figures: [] };
}

async function measureCallers({ cluster, load, figures }: Subject): Promise<void> {
  const leader = await cluster.leader();
  for (const [role, at] of [
    ["the leader", leader] as const,
    ["a follower", (leader + 1) % 3] as const,
  ]) {
    const { writes, events }: Latencies = JSON.parse(await load.request(`call ${at}`));
    figures.push(millis(`one caller at ${role}: put`, writes));
    figures.push(millis(`one caller at ${role}: put and its event`, events));
  }
}

async function measureSteady(
  { cluster, load, figures }: Subject,
  { duration = 0, isSmoke, signal }: Options,
): Promise<void> {
  const cpuMicros = () => sum(cluster.processes.map(({ pid }) => processCpuMicros(pid)));
  for (const order of ["start", "renew"]) await load.request(order);
  await delay(isSmoke ? 0 : WARM_UP_SECONDS * 1000, undefined, { signal });
  await load.request("take");
  const before = cpuMicros();
  await delay(duration * 1000, undefined, { signal });
  const taken: Latencies & { failures: number } = JSON.parse(await load.request("take"));
  if (taken.failures > 0) throw new Error(`${taken.failures} requests have failed`);
  figures.push(
    millis("steady: write", taken.writes),
    millis("steady: get", taken.reads),
    millis("steady: watch event", taken.events),
    millis("steady: renewal", taken.renewals),
    { row: "steady: CPU time, ms/s", value: (cpuMicros() - before) / 1000 / duration },
  );
  await load.kill();
  await cluster.sameHash();
}

async function measure(
  roundTripMs: number,
  start: number,
  options: Options,
  limits: Limit[],
): Promise<Start> {
  await using cleanup = new AsyncDisposableStack();
  const relays = await startGoLoad([`-relay=${roundTripMs}ms`], cleanup);
  const subjects: Subject[] = [];
  for (const command of options.commands)
    subjects.push(await startSubject(command, relays, options, cleanup));
  limits.push(
    JSON.parse(await relays.request(`limit ${newDirectory(options.parentDir, cleanup)}`)),
  );
  for (const subject of balancedOrder(subjects, start)) await measureCallers(subject);
  await allEnded(subjects.map((subject) => measureSteady(subject, options)));
  return subjects.map(({ figures }) => figures);
}

export async function runDistant(names: readonly string[], given: Options): Promise<string> {
  const options = withDefaults(given);
  const sections: string[] = [];
  for (const ms of ROUND_TRIPS_MS.filter((each) => names.includes(nameOf(each)))) {
    const limits: Limit[] = [];
    const comparison = await repeatStarts(nameOf(ms), options, (start) =>
      measure(ms, start, options, limits),
    );
    const roundTrip = median(limits.map((each) => each.roundTripMillis));
    const sync = median(limits.map((each) => each.syncMillis));
    const limit = `${(roundTrip + sync).toFixed(1)} ms, a round trip of ${roundTrip.toFixed(1)} and a sync of ${sync.toFixed(1)}`;
    const conditions = `The limit is ${limit}. Medians; the steady load of ${options.nodes} nodes for ${options.duration} s`;
    sections.push(
      `### ${nameOf(ms)}`,
      caption(conditions, comparison),
      comparisonTable(comparison),
    );
  }
  return sections.join("\n\n");
}
