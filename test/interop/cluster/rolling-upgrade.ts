// SPDX-License-Identifier: Apache-2.0
//
// Upgrades a cluster of etcd 3.6 to ours member by member, downgrades it, and returns it to etcd
// 3.6, while clients write. Leases, users and roles must be the same at every stage:
//
//   npm run interop:build -- --older
//   npm run stress -- upgrade --rounds 2
//
// With `--from DIRECTORY`, the cluster begins as the built checkout of an earlier etcdx release, and is
// upgraded and rolled back on the same data directories. While it is mixed, a leader of each release is killed.
// It was restored twice with a revision bump, and its corruption checks must raise no alarm.

import { execFile } from "node:child_process";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join, resolve } from "node:path";
import { inspect, isDeepStrictEqual, parseArgs, promisify } from "node:util";
import { KVService, MaintenanceService } from "../../../src/api/gen/etcdserverpb.ts";
import { type ClusterOptions, TestCluster } from "../../support/harness/cluster.ts";
import { ClusterLoad } from "../../support/harness/cluster-load.ts";
import {
  etcdxCommand,
  olderCommands,
  type ServerCommand,
} from "../../support/harness/server-command.ts";
import type { ServerProcess } from "../../support/harness/server-process.ts";
import { runEtcdx } from "../etcdx-process.ts";
import { giveBack, problemsOf, replaceInPlace, writeSome } from "../member-swap.ts";
import { fillRich, richState } from "../rich-state.ts";

const LANES = 4;
/** Puts between two steps, so that each member has to catch up. */
const PUTS_BETWEEN = 300;
const POSITIONS = [0, 1, 2];
const BUMP = 1_000_000_000;
const CHECK_MS = 200;
const CORRUPTION_CHECKS = [
  "--feature-gates=InitialCorruptCheck=true,CompactHashCheck=true",
  `--corrupt-check-time=${CHECK_MS}ms`,
  `--compact-hash-check-time=${CHECK_MS}ms`,
];

/** Waits until all members report this version of cluster and storage. */
async function settled(cluster: TestCluster, version: string): Promise<void> {
  await cluster.until(`version ${version}`, async () => {
    const all = await Promise.all(POSITIONS.map((at) => cluster.versions(at)));
    const isThere = all.every(
      ({ etcdcluster, storage }) => etcdcluster === version && storage === version,
    );
    return isThere || undefined;
  });
  console.log(`cluster and stores are at ${version}`);
}

async function ctl(cluster: TestCluster, ...words: readonly string[]): Promise<void> {
  const { status, stdout, stderr } = await runEtcdx([
    "ctl",
    `--endpoints=${cluster.endpoints}`,
    ...words,
  ]);
  if (status !== 0) throw new Error(`${words.join(" ")}: ${stderr}`);
  console.log(stdout.trimEnd());
}

function processOf(cluster: TestCluster, at: number): ServerProcess {
  const { process, name } = cluster.member(at);
  if (process === undefined) throw new Error(`${name} does not run`);
  return process;
}

/** The state that the load does not change. */
async function lastingState(cluster: TestCluster, at: number): Promise<object> {
  const { state } = await richState(processOf(cluster, at));
  return { ...state, hash: undefined, compactRevision: undefined, whole: undefined };
}

async function checkState(cluster: TestCluster, expected: object): Promise<void> {
  for (const at of POSITIONS) {
    const state = await lastingState(cluster, at);
    if (isDeepStrictEqual(state, expected)) continue;
    const { name } = cluster.member(at);
    throw new Error(`${name} has ${inspect(state)} and not ${inspect(expected)}`);
  }
}

async function round(cluster: TestCluster, load: ClusterLoad, state: object): Promise<void> {
  const [etcdx, older] = commands();
  await replaceAll(cluster, load, etcdx);
  await settled(cluster, "3.7.0");
  await checkState(cluster, state);
  await ctl(cluster, "downgrade", "enable", "3.6");
  await settled(cluster, "3.6.0");
  for (const at of POSITIONS) {
    await writeSome(cluster, load, PUTS_BETWEEN);
    await giveBack(cluster, at, older);
    console.log(`${cluster.member(at).name} is ${older.name}, ${load.puts} puts`);
  }
  await cluster.until("end of the downgrade", async () => {
    const all = await Promise.all(POSITIONS.map((at) => cluster.status(at)));
    return all.every(({ downgradeInfo }) => downgradeInfo?.enabled !== true) || undefined;
  });
  await checkState(cluster, state);
  console.log("the downgrade has ended");
}

async function replaceAll(
  cluster: TestCluster,
  load: ClusterLoad,
  command: ServerCommand,
  whileMixed?: () => Promise<void>,
): Promise<void> {
  for (const at of POSITIONS) {
    await writeSome(cluster, load, PUTS_BETWEEN);
    await replaceInPlace(cluster, at, command);
    console.log(`${cluster.member(at).name} is ${command.name}, ${load.puts} puts`);
    if (at !== POSITIONS.at(-1)) await whileMixed?.();
  }
  await writeSome(cluster, load, PUTS_BETWEEN);
}

/** Kills and restarts the first and the last member, each as the leader. */
async function killLeaders(cluster: TestCluster, load: ClusterLoad): Promise<void> {
  for (const at of [0, POSITIONS.length - 1]) {
    await cluster.lead(at);
    await compact(cluster, at);
    await writeSome(cluster, load, PUTS_BETWEEN);
    await cluster.kill(at);
    await writeSome(cluster, load, PUTS_BETWEEN);
    await cluster.run(at);
    console.log(`killed a leader of ${cluster.member(at).command.name}, ${load.puts} puts`);
  }
}

async function compact(cluster: TestCluster, at: number): Promise<void> {
  const revision = (await cluster.status(at)).header?.revision ?? 0;
  await cluster.ask(at, (client) => client.unary(KVService.compact, { revision, physical: true }));
}

/** Starts a cluster whose data was restored twice with a bump, so that its hash depends on the rule for their rows. */
async function startBumped(release: ServerCommand, parentDir: string): Promise<TestCluster> {
  const snapshot = join(parentDir, "snapshot.db");
  const run = (words: readonly string[]) =>
    promisify(execFile)(process.execPath, [...release.words.slice(1, -1), ...words]);
  const prepare: ClusterOptions["prepare"] = async (members, list) => {
    for (const { name, dataDir, peerUrl } of members) {
      const member = [`--name=${name}`, `--initial-advertise-peer-urls=${peerUrl}`];
      const target = [`--data-dir=${dataDir}`, `--initial-cluster=${list}`, ...member];
      const bump = [`--bump-revision=${BUMP}`, "--mark-compacted"];
      await run(["util", "snapshot", "restore", snapshot, ...target, ...bump]);
    }
  };
  for (const options of [{}, { prepare }]) {
    const single = await TestCluster.start([release], parentDir, options);
    try {
      const pair = { key: Buffer.from("before-bump"), value: Buffer.from("1") };
      await single.ask(0, (client) => client.unary(KVService.put, pair));
      rmSync(snapshot, { force: true });
      await run(["ctl", `--endpoints=${single.endpoints}`, "snapshot", "save", snapshot]);
    } finally {
      await single.dispose();
    }
  }
  const commands = POSITIONS.map(() => release);
  return TestCluster.start(commands, parentDir, { prepare, args: CORRUPTION_CHECKS });
}

async function checkAlarms(cluster: TestCluster): Promise<void> {
  const { alarms } = await cluster.ask(0, (client) => client.unary(MaintenanceService.alarm, {}));
  if (alarms.length > 0) throw new Error(`alarms were raised: ${inspect(alarms)}`);
}

function releaseCommand(directory: string): ServerCommand {
  const program = resolve(directory, "bin/etcdx");
  if (!existsSync(join(directory, "dist"))) throw new Error(`${directory} is no built checkout`);
  return {
    name: `etcdx from ${basename(directory)}`,
    words: [process.execPath, program, "server"],
  };
}

function releaseRound(previous: ServerCommand): typeof round {
  // Before the load starts: this may build `dist`, which blocks the writers.
  const current = etcdxCommand();
  return async (cluster, load, state) => {
    for (const command of [current, previous]) {
      await replaceAll(cluster, load, command, () => killLeaders(cluster, load));
      await checkAlarms(cluster);
      await checkState(cluster, state);
    }
  };
}

function commands() {
  const [etcdx, older] = [etcdxCommand(), olderCommands().at(-1)];
  if (older?.name === "etcd 3.6") return [etcdx, older] as const;
  throw new Error("build both first: npm run build && npm run interop:build -- --older");
}

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: { rounds: { type: "string", default: "1" }, from: { type: "string" } },
  });
  const older = values.from === undefined ? commands()[1] : releaseCommand(values.from);
  const runRound = values.from === undefined ? round : releaseRound(older);
  const parentDir = mkdtempSync(join(tmpdir(), "etcdx-upgrade-"));
  try {
    const cluster =
      values.from === undefined
        ? await TestCluster.start([older, older, older], parentDir)
        : await startBumped(older, parentDir);
    try {
      await fillRich(processOf(cluster, 0));
      const state = await lastingState(cluster, 0);
      const load = new ClusterLoad(cluster.endpoints, LANES);
      for (let done = 0; done < Number(values.rounds); done++) await runRound(cluster, load, state);
      const result = await load.stop();
      const problems = await problemsOf(cluster, result);
      if (problems.length > 0) throw new Error(problems.slice(0, 20).join("\n"));
      const gapMs = Math.round(result.longestGapMs);
      console.log(`${result.puts} puts, none lost; longest time without one: ${gapMs} ms`);
    } finally {
      await cluster.dispose();
    }
  } finally {
    rmSync(parentDir, { recursive: true, force: true });
  }
}

await main();
