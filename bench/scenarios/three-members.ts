// SPDX-License-Identifier: Apache-2.0

import { mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { TestAuthority } from "../../test/support/harness/certificates.ts";
import { type ClusterMember, TestCluster } from "../../test/support/harness/cluster.ts";
import { freePort } from "../../test/support/harness/free-port.ts";
import type { ServerCommand } from "../../test/support/harness/server-command.ts";
import { h2loadGenerator } from "../h2load.ts";
import type { Shape } from "../load.ts";
import { processCpuMicros } from "../process-cpu.ts";
import { keyAt, type Operation, operations, preload } from "../rows.ts";
import type { Figure, Scenario, Size } from "./scenario.ts";

const MEMBERS = 3;
const ONE: Shape = { connections: 1, inFlight: 1 };
const TEN: Shape = { connections: 10, inFlight: 1 };
const PUTS_PER_SECOND = 250;
const GETS_PER_SECOND = 500;

/** Three members that use TLS among themselves; their clients may use it or not. */
interface Secured {
  readonly cluster: TestCluster;
  /** The port with TLS of each member. */
  readonly securePorts: readonly number[];
}

export async function startSecured(command: ServerCommand, directory: string): Promise<Secured> {
  const authority = await TestAuthority.create("bench", directory);
  const { certFile, keyFile } = await authority.issue("member");
  const { caFile } = authority;
  const securePorts = await Promise.all(Array.from({ length: MEMBERS }, freePort));
  let members: readonly ClusterMember[] = [];
  const peerUrl = ({ ports }: ClusterMember): string => `https://127.0.0.1:${ports.peer}`;
  const argsOf = (at: number): string[] => {
    const own = members[at];
    if (own === undefined) throw new Error(`there is no member ${at}`);
    const clients = `http://127.0.0.1:${own.ports.client},https://127.0.0.1:${securePorts[at]}`;
    return [
      `--listen-client-urls=${clients}`,
      ...[`--cert-file=${certFile}`, `--key-file=${keyFile}`],
      ...[`--listen-peer-urls=${peerUrl(own)}`, `--initial-advertise-peer-urls=${peerUrl(own)}`],
      `--initial-cluster=${members.map((each) => `${each.name}=${peerUrl(each)}`).join()}`,
      ...[`--peer-cert-file=${certFile}`, `--peer-key-file=${keyFile}`],
      `--peer-trusted-ca-file=${caFile}`,
    ];
  };
  const commands = Array.from({ length: MEMBERS }, () => command);
  const prepare = (all: readonly ClusterMember[]): Promise<void> => {
    members = all;
    return Promise.resolve();
  };
  return {
    cluster: await TestCluster.start(commands, directory, { prepare, argsOf }),
    securePorts,
  };
}

/** Processor time of all members so far, in microseconds. */
function cpuMicros({ members }: TestCluster): number {
  const pids = members.flatMap(({ process }) => process?.pid ?? []);
  return pids.reduce((sum, pid) => sum + processCpuMicros(pid), 0);
}

interface Load {
  readonly row: string;
  readonly operation: Operation;
  readonly shape: Shape;
  readonly port: number;
  readonly isSecure: boolean;
  readonly perSecond: number;
}

async function measured(cluster: TestCluster, load: Load, seconds: number): Promise<Figure[]> {
  const { row, operation, shape, port, isSecure, perSecond } = load;
  const { path, answerBytesMin } = operation;
  const count = Math.max(Math.ceil(perSecond * seconds), shape.connections);
  const frameAt = (): Uint8Array => operation.frame(keyAt(0));
  const before = cpuMicros(cluster);
  const order = { path, answerBytesMin, shape, port, isSecure, count, frameAt };
  const { latency } = await h2loadGenerator.run(order);
  const cpu = (cpuMicros(cluster) - before) / count;
  return [
    { row: `${row}: mean`, value: latency.meanMicros / 1000, unit: "ms", wants: "less" },
    { row: `${row}: p99`, value: latency.p99Micros / 1000, unit: "ms", wants: "less" },
    { row: `${row}: CPU of all members`, value: cpu, unit: "µs", wants: "less" },
  ];
}

async function round(secured: Secured, seconds: number): Promise<readonly Figure[]> {
  const { cluster, securePorts } = secured;
  const leader = await cluster.leader();
  const follower = (leader + 1) % MEMBERS;
  const securePort = securePorts[leader] ?? 0;
  const [plainPort, followerPort] = [leader, follower].map((at) => cluster.member(at).ports.client);
  const put = { operation: preload, shape: ONE, perSecond: PUTS_PER_SECOND };
  const plain = { ...put, isSecure: false };
  const secure = { port: securePort, isSecure: true };
  const range = operations.find(({ name }) => name === "range") ?? preload;
  const loads: readonly Load[] = [
    { ...put, ...secure, row: "put, one client, TLS" },
    { ...plain, port: plainPort ?? 0, row: "put, one client, plain" },
    { ...plain, port: followerPort ?? 0, row: "put through a follower, one client" },
    { ...put, ...secure, shape: TEN, perSecond: PUTS_PER_SECOND * 5, row: "put, ten clients, TLS" },
    {
      ...put,
      ...secure,
      operation: range,
      perSecond: GETS_PER_SECOND,
      row: "get, one client, TLS",
    },
  ];
  const figures: Figure[] = [];
  for (const load of loads) figures.push(...(await measured(cluster, load, seconds)));
  const before = cpuMicros(cluster);
  await delay(seconds * 1000);
  const idle = (cpuMicros(cluster) - before) / 1000 / seconds;
  const row = "the idle cluster, each second: CPU of all members";
  return [...figures, { row, value: idle, unit: "ms", wants: "less" }];
}

/** What most clusters are: three members with TLS, and a few clients. */
export const threeMembers: Scenario = {
  name: "three-members",
  asked: {},
  open: async (command, { parentDir, seconds }: Size) => {
    const directory = mkdtempSync(join(parentDir, "etcdx-three-"));
    const secured = await startSecured(command, directory);
    return {
      round: () => round(secured, seconds),
      dispose: async () => {
        await secured.cluster.dispose();
        rmSync(directory, { recursive: true, force: true });
      },
    };
  },
};
