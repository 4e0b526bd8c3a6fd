// SPDX-License-Identifier: Apache-2.0
// What a fourth member costs a cluster of etcd: an observer, a learner of etcd, or none.

import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { JOINING, TestCluster } from "../test/support/harness/cluster.ts";
import { readMetric } from "../test/support/harness/metrics.ts";
import { processCpuMicros } from "../test/support/harness/process-cpu.ts";
import { genuineCommand, type ServerCommand } from "../test/support/harness/server-command.ts";
import { startGoLoad } from "./cluster/go-load.ts";
import type { Options } from "./options.ts";
import { caption, comparisonTable, type Figure } from "./report.ts";
import { isEtcdx } from "./servers.ts";
import { allEnded, newDirectory, repeatStarts } from "./starts.ts";
import { median, p99 } from "./statistics.ts";

const DEFAULTS = { starts: 4, nodes: 300, duration: 30 };
/** The observer saves its first backup within this time. */
const WARM_UP_SECONDS = 15;
const START_SECONDS = 10;

export const listObserver = () => [
  {
    name: "observer",
    text: "the steady load on etcd with an observer, a learner of etcd, or neither",
  },
];

export function observerSeconds({
  starts = DEFAULTS.starts,
  duration = DEFAULTS.duration,
}: Options) {
  return starts * (START_SECONDS + WARM_UP_SECONDS + duration);
}

/** Starts a cluster, and returns its measurement. */
async function prepare(
  etcd: ServerCommand,
  fourth: ServerCommand | undefined,
  options: Options,
  cleanup: AsyncDisposableStack,
) {
  const { nodes, duration = 0, isSmoke, signal } = options;
  const directory = newDirectory(options.parentDir, cleanup);
  const cluster = await TestCluster.start([etcd, etcd, etcd], directory, {
    hasDefaultTimeouts: true,
  });
  cleanup.defer(() => cluster.dispose());
  const endpoints = cluster.endpoints.map((endpoint) => `http://${endpoint}`);
  if (fourth !== undefined) {
    const at = await cluster.whenHealthy(() => cluster.announce(fourth, { isLearner: true }));
    const flags = ["--observer", "--archive", `--backup-dir=${join(directory, "backups")}`];
    await cluster.begin(at, [...JOINING, ...(isEtcdx(fourth) ? flags : [])]);
  }
  const leader = cluster.member(await cluster.leader()).process;
  const load = await startGoLoad([`-endpoints=${endpoints}`, `-nodes=${nodes}`], cleanup);
  const usage = async () => ({
    micros: processCpuMicros(leader?.pid ?? 0),
    bytes: await readMetric(leader?.endpoint, "etcd_network_peer_sent_bytes_total"),
  });
  return async (): Promise<Figure[]> => {
    await load.request("start");
    await delay(isSmoke ? 0 : WARM_UP_SECONDS * 1000, undefined, { signal });
    await load.request("take");
    const before = await usage();
    await delay(duration * 1000, undefined, { signal });
    const { writes, failures } = JSON.parse(await load.request("take"));
    const after = await usage();
    if (failures > 0) throw new Error(`${failures} requests have failed`);
    if (cluster.processes.some(({ hasExited }) => hasExited))
      throw new Error("a member has exited");
    return [
      { row: "write p50, ms", value: median(writes) / 1e6 },
      { row: "write p99, ms", value: p99(writes) / 1e6 },
      {
        row: "the leader's CPU time, ms/s",
        value: (after.micros - before.micros) / 1000 / duration,
      },
      {
        row: "the leader's peer traffic, kB/s",
        value: (after.bytes - before.bytes) / 1000 / duration,
      },
    ];
  };
}

export async function runObserver(_names: readonly string[], given: Options): Promise<string> {
  const { starts = DEFAULTS.starts, nodes = DEFAULTS.nodes, duration = DEFAULTS.duration } = given;
  const options = { ...given, starts, nodes, duration: given.isSmoke ? 1 : duration };
  const etcd = genuineCommand();
  if (etcd === undefined) throw new Error("etcd is missing: npm run interop:build");
  const measured = await repeatStarts("observer", options, async () => {
    await using cleanup = new AsyncDisposableStack();
    const fourths = [given.commands[0], etcd, undefined];
    const clusters = await allEnded(
      fourths.map((fourth) => prepare(etcd, fourth, options, cleanup)),
    );
    return await allEnded(clusters.map((measure) => measure()));
  });
  const comparison = { ...measured, names: ["an observer", "a learner of etcd", "neither"] };
  const conditions = `Three voters of ${etcd.name}; the steady load of ${nodes} nodes for ${options.duration} s, after ${WARM_UP_SECONDS} s`;
  return `${caption(conditions, comparison)}\n\n${comparisonTable(comparison)}`;
}
