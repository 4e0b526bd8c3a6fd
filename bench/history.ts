// SPDX-License-Identifier: Apache-2.0
// What our commands cost a member of etcd with a long history, and how fast an archive is read.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { open, readFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { KVService } from "../src/api/gen/etcdserverpb.ts";
import { Client } from "../src/client/index.ts";
import { NodeDisk } from "../src/platform/node-disk.ts";
import { readCatalog } from "../src/recovery/read/catalog.ts";
import { churn } from "../test/support/harness/churn.ts";
import { JOINING, TestCluster } from "../test/support/harness/cluster.ts";
import { readMetric } from "../test/support/harness/metrics.ts";
import { processCpuMicros } from "../test/support/harness/process-cpu.ts";
import {
  etcdxCommand,
  genuineCommand,
  olderCommands,
  type ServerCommand,
} from "../test/support/harness/server-command.ts";
import { deleteDeployment, writeAuditLog, writeRoutine } from "./kubernetes-writes.ts";
import type { Options } from "./options.ts";
import { type Cells, table, VERSION_AND_MACHINE } from "./pages.ts";
import { runProgram } from "./run-program.ts";
import { newDirectory } from "./starts.ts";

const KEYS = 1000;
const VALUE_BYTES = 1000;
const PROBE_PAUSE_MS = 20;
/** An hour of 100 writes a second, for the default of `--keys`. */
const HOUR_FACTOR = 3.6;
/** Kubernetes compacts every five minutes. */
const COMPACTIONS_PER_HOUR = 12;
/** With the default of `--keys`, the base has 1 GB. */
const BASE_VALUE_BYTES = 10_000;
/** At the benchmark's rate, a segment then has about as many writes as one of 10 s in a real cluster. */
const SEGMENT_MS = 200;
const ARCHIVE_WAIT_MS = 120_000;
const EVENTS = "etcd_debugging_mvcc_events_total";

export const listHistory = () => [
  { name: "history-cost", text: "what each command that reads history costs etcd 3.5 and 3.7" },
  { name: "history-archive", text: "history KEY --from, over one and ten hours of writes" },
  {
    name: "history-changes",
    text: "changes and undo, over an hour and a day of Kubernetes' writes",
  },
];

export const historySeconds = (): number => 3000;

const etcdx = (line: string): string[] => [...etcdxCommand().words.slice(0, 2), ...line.split(" ")];
const count = (value: number): string => Math.round(value).toLocaleString("en-US");
const archiving = (backups: string) => [
  "--archive",
  "--archive-interval=100ms",
  `--backup-dir=${backups}`,
];

async function awaitArchive(backups: string, revision: number, signal: AbortSignal): Promise<void> {
  for (
    const endMs = Date.now() + ARCHIVE_WAIT_MS;
    Date.now() < endMs;
    await delay(200, 0, { signal })
  ) {
    const { bases } = await readCatalog(new NodeDisk(), backups).catch(() => ({ bases: [] }));
    if (bases.some(({ window }) => window.revision >= revision)) return;
  }
  throw new Error(`the archive has not reached revision ${revision}`);
}

/** The commands by their rows. `to` is the revision before a delete, which all other writes follow. */
function commandsOf(directory: string, to: number): Record<string, string> {
  const undo = `ctl undo --prefix /app/ --to ${to} --deleted --dry-run`;
  return {
    "snapshot save": `ctl snapshot save ${join(directory, "snapshot.db")}`,
    "undo --prefix": undo,
    "undo --prefix --from": `${undo} --from ${join(directory, "backups")}`,
    "undo KEY, deleted long ago": "ctl undo /app/deleted --dry-run",
    "history KEY": "ctl history /app/status/1",
    "history --prefix": "ctl history --prefix /app/",
    "diff --from-rev": `ctl diff /app/ --from-rev ${to}`,
    du: "ctl du /app/",
    "du --history": "ctl du /app/ --history",
    dump: "ctl dump /app/",
    "doctor --scan": "doctor --scan",
  };
}

async function costs(etcd: ServerCommand, options: Options): Promise<Cells[]> {
  const { keys: puts, signal } = options;
  await using cleanup = new AsyncDisposableStack();
  const directory = newDirectory(options.parentDir, cleanup);
  const backups = join(directory, "backups");
  const cluster = await TestCluster.start([etcd], directory);
  cleanup.defer(() => cluster.dispose());
  const [endpoint = ""] = cluster.endpoints;
  const client = new Client({ endpoints: [endpoint] });
  cleanup.defer(() => client.close());
  const observer = await cluster.announce(etcdxCommand(), { isLearner: true });
  await cluster.begin(observer, [...JOINING, "--observer", ...archiving(backups)]);
  await awaitArchive(backups, 1, signal);
  const { header } = await client.call(KVService.put, { key: "/app/deleted", value: "v" });
  await client.call(KVService.deleteRange, { key: "/app/deleted" });
  const load = { prefix: "/app/status/", puts, keys: KEYS, valueBytes: VALUE_BYTES };
  await awaitArchive(backups, await churn(endpoint, load), signal);
  await cluster.remove(observer, 0);

  const pid = cluster.member(0).process?.pid ?? 0;
  const rows: Cells[] = [];
  for (const [row, line] of Object.entries(commandsOf(directory, header?.revision ?? 0))) {
    const words = etcdx(`${line} --endpoints=${endpoint}`);
    // doctor's exit code is its diagnosis.
    const run = () =>
      runProgram(words).catch((error) =>
        row.startsWith("doctor") ? undefined : Promise.reject(error),
      );
    const [micros, events] = [processCpuMicros(pid), await readMetric(endpoint, EVENTS)];
    await run();
    const cpuMs = (processCpuMicros(pid) - micros) / 1000;
    const sent = (await readMetric(endpoint, EVENTS)) - events;
    rows.push([`\`${row}\``, count(cpuMs), count(sent), count(await slowestPutMs(client, run()))]);
  }
  return rows;
}

/** These puts would add to the member's CPU time, so they accompany a second run. */
async function slowestPutMs(client: Client, work: Promise<unknown>): Promise<number> {
  let [isRunning, slowestMs] = [true, 0];
  const stop = (): void => {
    isRunning = false;
  };
  for (work.then(stop, stop); isRunning; await delay(PROBE_PAUSE_MS)) {
    const startMs = performance.now();
    await client.call(KVService.put, { key: "/probe", value: "v" });
    slowestMs = Math.max(slowestMs, performance.now() - startMs);
  }
  await work;
  return slowestMs;
}

async function costTable(options: Options): Promise<string> {
  const releases = [olderCommands()[0], genuineCommand()].filter((each) => each !== undefined);
  const results: Cells[][] = [];
  for (const etcd of releases) results.push(await costs(etcd, options));
  const columns = ["CPU time, ms", "watch events", "slowest put, ms"];
  const head = ["", ...releases.flatMap(({ name }) => columns.map((each) => `${name}: ${each}`))];
  const rows = (results[0] ?? []).map(([row = ""], at) => [
    row,
    ...results.flatMap((result) => result[at]?.slice(1) ?? []),
  ]);
  const conditions = `One member with ${count(options.keys)} uncompacted revisions of ${count(KEYS)} keys, and values of ${count(VALUE_BYTES)} bytes`;
  return `${conditions}; one run with ${VERSION_AND_MACHINE}.\n\n${table(head, rows)}`;
}

/** `etcdx backup` records a control plane's routine writes, which follow a delete. */
async function changesTable(options: Options): Promise<string> {
  await using cleanup = new AsyncDisposableStack();
  const directory = newDirectory(options.parentDir, cleanup);
  const backups = join(directory, "backup/backups");
  const cluster = await TestCluster.start([genuineCommand() ?? etcdxCommand()], directory);
  cleanup.defer(() => cluster.dispose());
  const [endpoint = ""] = cluster.endpoints;
  const client = new Client({ endpoints: [endpoint] });
  cleanup.defer(() => client.close());
  const base = { prefix: "/base/", keys: options.keys, valueBytes: BASE_VALUE_BYTES };
  await churn(endpoint, { ...base, puts: base.keys });
  const recording = `backup --data-dir=${directory}/backup --archive-interval=${SEGMENT_MS}ms --backup-interval=24h`;
  const [program = "", ...words] = etcdx(`${recording} --endpoints=${endpoint}`);
  const recorder = spawn(program, words, { stdio: "ignore" });
  const closed = once(recorder, "close");
  cleanup.defer(async () => void (recorder.kill() && (await closed)));
  await awaitArchive(backups, 1, options.signal);

  const puts = Math.ceil((options.keys * HOUR_FACTOR) / COMPACTIONS_PER_HOUR);
  const deleted = await deleteDeployment(client);
  const auditLog = join(directory, "audit.log");
  const list = `changes --since ${deleted.revision - 1}`;
  /** Each command, and a text that its output must have. */
  const commands = {
    changes: [list, "deleted Deployment web"],
    "changes KIND/NAME": [`${list} deployment/web`, "deleted Deployment web"],
    "changes --audit-log": [`${list} --audit-log ${auditLog}`, "oncall"],
    "changes ID --before": [`changes ${deleted.revision} --before`, "replicas: 3"],
    undo: [`undo --revisions ${deleted.revision} --dry-run`, "restore Deployment"],
  } as const;
  const rows: Cells[] = [];
  const measure = async (row: keyof typeof commands, period: string): Promise<void> => {
    const [line, wanted] = commands[row];
    await using file = await open(join(directory, "output"), "w");
    const running = runProgram(
      etcdx(`${line} --from ${backups} --endpoints=${endpoint}`),
      undefined,
      file.fd,
    );
    const slowestMs = await slowestPutMs(client, running);
    const { millis, residentMegabytes } = await running;
    const output = await readFile(join(directory, "output"), "utf8");
    if (!output.includes(wanted)) throw new Error(`${line} has not printed ${wanted}: ${output}`);
    const figures = [(millis / 1000).toFixed(1), count(residentMegabytes), count(slowestMs)];
    rows.push([`\`${row}\``, period, ...figures]);
    // Writing a day takes long, so each row is also printed at once.
    console.error(`  ${row}, ${period}: ${figures.join("; ")}`);
  };
  const measureAll = async (period: string, writes: number): Promise<void> => {
    await writeAuditLog(auditLog, deleted.request, writes);
    for (const row of Object.keys(commands)) await measure(row as keyof typeof commands, period);
  };
  for (let [period, revision] = [1, 1]; period <= 24 * COMPACTIONS_PER_HOUR; period++) {
    const request = { revision };
    revision = await writeRoutine(client, period * puts, puts);
    await awaitArchive(backups, revision, options.signal);
    if (request.revision > 1) await client.call(KVService.compact, request);
    if (period === 1) await measureAll("five minutes", puts);
    if (period === COMPACTIONS_PER_HOUR) await measureAll("an hour", period * puts);
  }
  await measure("changes", "a day");
  await measure("changes KIND/NAME", "a day");
  const conditions = `The archive of \`etcdx backup\`, with a base of ${count((base.keys * base.valueBytes) / 1e6)} MB and ${count(puts * COMPACTIONS_PER_HOUR)} routine writes of a control plane in each hour`;
  return `${conditions}; one run with ${VERSION_AND_MACHINE}.\n\n${table(["", "period", "seconds", "peak resident memory, MB", "slowest put, ms"], rows)}`;
}

async function archiveTable(options: Options): Promise<string> {
  await using cleanup = new AsyncDisposableStack();
  const directory = newDirectory(options.parentDir, cleanup);
  const backups = join(directory, "backups");
  const cluster = await TestCluster.start([etcdxCommand()], directory, {
    args: archiving(backups),
  });
  cleanup.defer(() => cluster.dispose());
  const [endpoint = ""] = cluster.endpoints;
  await awaitArchive(backups, 1, options.signal);
  const puts = (options.keys * HOUR_FACTOR) / COMPACTIONS_PER_HOUR;
  const rows: Cells[] = [];
  for (let [period, revision] = [1, 1]; period <= 10 * COMPACTIONS_PER_HOUR; period++) {
    const request = { revision };
    revision = await churn(endpoint, {
      prefix: "/app/",
      puts,
      keys: KEYS,
      valueBytes: VALUE_BYTES,
    });
    await cluster.ask(0, (client) => client.unary(KVService.compact, request));
    if (period !== COMPACTIONS_PER_HOUR && period !== 10 * COMPACTIONS_PER_HOUR) continue;
    await awaitArchive(backups, revision, options.signal);
    const run = await runProgram(etcdx(`ctl history /app/1 --from ${backups}`));
    rows.push([count(period * puts), (run.millis / 1000).toFixed(1), count(run.residentMegabytes)]);
  }
  const conditions = `\`history KEY --from\`, with values of ${count(VALUE_BYTES)} bytes and a compaction after each ${count(puts)} writes`;
  return `${conditions}; one run with ${VERSION_AND_MACHINE}.\n\n${table(["archived writes", "seconds", "peak resident memory, MB"], rows)}`;
}

export async function runHistory(names: readonly string[], options: Options): Promise<string> {
  const sections: string[] = [];
  if (names.includes("history-cost")) sections.push(await costTable(options));
  if (names.includes("history-archive")) sections.push(await archiveTable(options));
  if (names.includes("history-changes")) sections.push(await changesTable(options));
  return sections.join("\n\n");
}
