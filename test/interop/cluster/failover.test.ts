// SPDX-License-Identifier: Apache-2.0
// @module-tag consensus
//
// What etcd's Go client sees at the other members while the leader changes: no request fails, and each
// key's version equals its acknowledged puts.

import { spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { expect, onTestFinished, test } from "vitest";
import { AuthService, KVService, MaintenanceService } from "../../../src/api/gen/etcdserverpb.ts";
import { TestAuthority } from "../../support/harness/certificates.ts";
import { type ClusterOptions, TestCluster } from "../../support/harness/cluster.ts";
import {
  asShipped,
  calledEtcd,
  etcdxCommand,
  genuineCommand,
  olderCommands,
  type ServerCommand,
} from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

type Fault = "kill" | "pause" | "transfer";

interface Report {
  readonly requests: number;
  readonly failures: Readonly<Record<string, number>>;
  readonly gapMillis: number;
}

const OPTIONS = { timeout: 15 * 60_000 };
/** Entries that are committed before a fault, and again after it. */
const ENTRIES = 50;
const ours = etcdxCommand();
const previous = process.env["PREVIOUS_RELEASE"];
const times = <T>(count: number, item: T): T[] => Array.from({ length: count }, () => item);

async function start(commands: readonly ServerCommand[], options?: ClusterOptions) {
  // etcd 3.5 does not know these flags.
  const quiet = commands.some(({ name }) => name === "etcd 3.5")
    ? []
    : ["--warning-apply-duration=10s", "--warning-unary-request-duration=10s"];
  const args = ["--log-level=info", ...quiet, ...(options?.args ?? [])];
  const cluster = await TestCluster.start(commands, tempDir(), {
    hasDefaultTimeouts: true,
    ...options,
    args,
  });
  onTestFinished(() => cluster.dispose());
  return cluster;
}

async function commitsAt(cluster: TestCluster, at: number): Promise<void> {
  const { raftIndex } = await cluster.status(at);
  const hasMore = async () => (await cluster.status(at)).raftIndex > raftIndex + ENTRIES;
  await cluster.until("commits", async () => (await hasMore()) || undefined);
}

/** Changes the leader under the load of a client at each of `users`, and restores the cluster. */
async function changeLeader(
  cluster: TestCluster,
  fault: Fault,
  users: readonly number[],
  flags: readonly string[] = [],
): Promise<Report> {
  const leader = await cluster.leader();
  const scheme = cluster.member(0).peerUrl.split(":")[0];
  const urls = users.map((at) => `${scheme}://${cluster.endpoints[at]}`);
  const words = ["-failover", `-endpoints=${urls}`, ...flags];
  const load = spawn(join(import.meta.dirname, "../bin/go-load"), words, {
    stdio: ["pipe", "pipe", "inherit"],
  });
  onTestFinished(() => void load.kill());
  const lines = createInterface({ input: load.stdout })[Symbol.asyncIterator]();
  expect((await lines.next()).value).toBe("ready");
  const witness = users.find((at) => at !== leader) ?? Number.NaN;
  await commitsAt(cluster, witness);
  const old = cluster.member(leader).process;
  if (fault === "kill") await cluster.kill(leader);
  else if (fault === "pause") await old?.pause();
  else await cluster.lead(witness);
  await commitsAt(cluster, witness);
  if (fault === "pause") old?.resume();
  if (fault === "pause") await cluster.leader();
  load.stdin.end();
  const report = JSON.parse(String((await lines.next()).value));
  if (fault === "kill") await cluster.run(leader);
  return report;
}

/** The members' last log lines about elections, in the order of their times. */
function elections({ processes }: TestCluster): string {
  const lines = processes.flatMap(({ log }) => log.split("\n"));
  return lines
    .filter((line) => /became (pre-|cand|lead|foll)|forgetting|raft\.node/.test(line))
    .sort()
    .slice(-40)
    .join("\n");
}

/**
 * A new watch that requires a leader fails during an election, unless that is an early one which ends within
 * the election timeout. On an overloaded machine it may not, which the reported pause in writes shows.
 */
async function expectNoFailure(cluster: TestCluster, faults: Fault[], flags: string[], voters = 3) {
  const gaps: Record<Fault, number[]> = { kill: [], pause: [], transfer: [] };
  let requests = 0;
  for (const fault of faults) {
    const leader = await cluster.leader();
    const users = [...times(voters, 0).keys()].filter(
      (at) => at !== leader || fault === "transfer",
    );
    const more = fault === "kill" ? ["-reconnect"] : [];
    const report = await changeLeader(cluster, fault, users, [...flags, ...more]);
    const gap = Math.round(report.gapMillis);
    const details = `${fault}, with a pause in writes of ${gap} ms\n${elections(cluster)}`;
    expect(report.failures, details).toEqual({});
    gaps[fault].push(gap);
    requests += report.requests;
  }
  console.log(`${requests} requests; gaps in ms: ${JSON.stringify(gaps)}`);
}

test("as shipped, with mutual TLS: 20 kills, 10 pauses and 20 transfers", OPTIONS, async () => {
  const authority = await TestAuthority.create("authority", tempDir());
  const security = { ...(await authority.issue("member")), caFile: authority.caFile };
  const { certFile, keyFile } = await authority.issue("client");
  const cluster = await start(times(3, asShipped(ours)), { security });
  const flags = [`-cacert=${authority.caFile}`, `-cert=${certFile}`, `-key=${keyFile}`];
  const faults = times<Fault[]>(10, ["kill", "transfer", "pause", "kill", "transfer"]).flat();
  await expectNoFailure(cluster, faults, flags);
  await cluster.sameHash();
});

test("five voters and a learner, under the name etcd", OPTIONS, async () => {
  const cluster = await start(times(5, calledEtcd(ours)));
  await cluster.whenHealthy(() => cluster.add(ours, { isLearner: true }));
  await expectNoFailure(cluster, ["kill", "kill", "transfer", "kill", "pause"], [], 5);
});

test("with authentication", OPTIONS, async () => {
  const cluster = await start(times(3, ours), { args: ["--bcrypt-cost=4"] });
  const root = { name: "root", password: "secret" };
  await cluster.ask(0, async (client) => {
    await client.unary(AuthService.userAdd, root);
    await client.unary(AuthService.userGrantRole, { user: "root", role: "root" });
    await client.unary(AuthService.authEnable, {});
  });
  cluster.status = (at) =>
    cluster.ask(at, async (client) => {
      const { token } = await client.unary(AuthService.authenticate, root);
      return client.unary(MaintenanceService.status, {}, { metadata: { token } });
    });
  await expectNoFailure(cluster, ["kill", "pause", "kill"], ["-user=root:secret"]);
});

const others = [
  ...olderCommands(),
  genuineCommand() as ServerCommand,
  ...(previous === undefined
    ? []
    : [{ name: "the last release", words: [process.execPath, `${previous}/bin/etcdx`, "server"] }]),
];

test.for(others)("the writes that a leader of $name loses are repeated", OPTIONS, async (other) => {
  const version = /^etcd (3\.[56])$/.exec(other.name)?.[1] ?? "3.7";
  const argsOf = (at: number) => (at === 0 ? [] : [`--max-cluster-version=${version}`]);
  const cluster = await start([other, ours, ours], { argsOf });
  for (const fault of ["pause", "transfer", "kill", "pause"] as const) {
    await cluster.lead(0);
    expect((await changeLeader(cluster, fault, [1, 2])).failures, fault).toEqual({});
    await cluster.ask(0, (client) => client.unary(KVService.range, { key: Uint8Array.of(0) }));
  }
  expect(cluster.member(1).process?.log).toContain("proposed writes again");
});
