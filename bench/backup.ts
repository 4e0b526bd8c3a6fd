// SPDX-License-Identifier: Apache-2.0
//
// What `etcdx backup` costs a cluster of etcd, and what it needs itself.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { descendantBytes } from "../src/platform/memory.ts";
import { TestCluster } from "../test/support/harness/cluster.ts";
import { freePort } from "../test/support/harness/free-port.ts";
import { processCpuMicros } from "../test/support/harness/process-cpu.ts";
import {
  etcdxCommand,
  genuineCommand,
  type ServerCommand,
} from "../test/support/harness/server-command.ts";
import { startGoLoad } from "./cluster/go-load.ts";
import type { Options } from "./options.ts";
import { anonymousMegabytes } from "./process-memory.ts";
import { caption, comparisonTable, type Figure } from "./report.ts";
import { allEnded, newDirectory, repeatStarts } from "./starts.ts";
import { median, p99 } from "./statistics.ts";

const DEFAULTS = { starts: 4, nodes: 300, duration: 30 };
/** The first backup is saved within this time. */
const WARM_UP_SECONDS = 15;
const START_SECONDS = 10;

export const listBackup = () => [
  { name: "backup", text: "the steady load on etcd with and without etcdx backup" },
];

export function backupSeconds({ starts = DEFAULTS.starts, duration = DEFAULTS.duration }: Options) {
  return starts * (START_SECONDS + WARM_UP_SECONDS + duration);
}

/** Returns the command's process ID, and a check that it has followed the load. */
async function startBackup(endpoint: string, directory: string, cleanup: AsyncDisposableStack) {
  const url = `http://127.0.0.1:${await freePort()}`;
  const [node = "", program = ""] = etcdxCommand().words;
  const flags = [
    `--endpoints=${endpoint}`,
    `--data-dir=${directory}`,
    `--listen-metrics-urls=${url}`,
  ];
  const child = spawn(node, [program, "backup", ...flags], { stdio: ["ignore", "ignore", "pipe"] });
  const closed = once(child, "close");
  cleanup.defer(async () => void (child.kill("SIGKILL") && (await closed)));
  let log = "";
  child.stderr.setEncoding("utf8").on("data", (text) => {
    log += text;
  });
  const check = (): void => {
    if (child.exitCode !== null || /"level":"(warn|error)"/.test(log))
      throw new Error(`etcdx backup has not followed the load:\n${log}`);
  };
  return { pid: child.pid ?? 0, check };
}

/** Starts a cluster, and returns its measurement. `own` gets the figures of the command. */
async function prepare(
  etcd: ServerCommand,
  own: { cpuMs: number[]; megabytes: number[] } | undefined,
  options: Options,
  cleanup: AsyncDisposableStack,
) {
  const { nodes, duration = 0, isSmoke, signal } = options;
  const directory = newDirectory(options.parentDir, cleanup);
  const cluster = await TestCluster.start([etcd, etcd, etcd], directory, {
    hasDefaultTimeouts: true,
  });
  cleanup.defer(() => cluster.dispose());
  await cluster.lead(0);
  const endpoints = cluster.endpoints.map((endpoint) => `http://${endpoint}`);
  const backup = own && (await startBackup(endpoints[1] ?? "", join(directory, "backup"), cleanup));
  const load = await startGoLoad([`-endpoints=${endpoints}`, `-nodes=${nodes}`], cleanup);
  const pids = [...cluster.processes.slice(0, 2), ...(backup ? [backup] : [])].map(
    ({ pid }) => pid,
  );
  return async (): Promise<Figure[]> => {
    await load.request("start");
    await delay(isSmoke ? 0 : WARM_UP_SECONDS * 1000, undefined, { signal });
    await load.request("take");
    const before = pids.map(processCpuMicros);
    await delay(duration * 1000, undefined, { signal });
    const { writes, failures } = JSON.parse(await load.request("take"));
    const [leader = 0, watched = 0, command = 0] = pids.map(
      (pid, at) => (processCpuMicros(pid) - (before[at] ?? 0)) / 1000 / duration,
    );
    if (failures > 0) throw new Error(`${failures} requests have failed`);
    if (backup !== undefined) {
      backup.check();
      own?.cpuMs.push(command);
      own?.megabytes.push(
        anonymousMegabytes(backup.pid) + descendantBytes(`${backup.pid}`) / 2 ** 20,
      );
    }
    return [
      { row: "write p50, ms", value: median(writes) / 1e6 },
      { row: "write p99, ms", value: p99(writes) / 1e6 },
      { row: "the leader's CPU time, ms/s", value: leader },
      { row: "the watched follower's CPU time, ms/s", value: watched },
    ];
  };
}

export async function runBackup(_names: readonly string[], given: Options): Promise<string> {
  const { starts = DEFAULTS.starts, nodes = DEFAULTS.nodes, duration = DEFAULTS.duration } = given;
  const options = { ...given, starts, nodes, duration: given.isSmoke ? 1 : duration };
  const etcd = genuineCommand();
  if (etcd === undefined) throw new Error("etcd is missing: npm run interop:build");
  const own = { cpuMs: [], megabytes: [] };
  const measured = await repeatStarts("backup", options, async () => {
    await using cleanup = new AsyncDisposableStack();
    const clusters = await allEnded(
      [own, undefined].map((each) => prepare(etcd, each, options, cleanup)),
    );
    return await allEnded(clusters.map((measure) => measure()));
  });
  const comparison = { ...measured, names: ["etcdx backup", "none"] };
  const conditions = `Three members of ${etcd.name}; the steady load of ${nodes} nodes for ${options.duration} s, after ${WARM_UP_SECONDS} s`;
  const itself = `The command's main process took ${median(own.cpuMs).toFixed()} ms/s of CPU time. With its child process, it had ${median(own.megabytes).toFixed()} MiB of anonymous memory.`;
  return `${caption(conditions, comparison)}\n\n${comparisonTable(comparison)}\n\n${itself}`;
}
