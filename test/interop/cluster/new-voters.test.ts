// SPDX-License-Identifier: Apache-2.0
// @module-tag consensus
//
// When does a new voter count? In etcd at once, here when it has caught up.

import { afterEach, expect, test } from "vitest";
import { ClusterService, KVService, type Member } from "../../../src/api/gen/etcdserverpb.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import { freePort } from "../../support/harness/free-port.ts";
import {
  calledEtcd,
  etcdxCommand,
  genuineCommand,
  type ServerCommand,
} from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

const etcdx = etcdxCommand();
const etcd = genuineCommand();
const ours = etcdx as ServerCommand;
const genuine = etcd as ServerCommand;
/** How long a call is given that must succeed, and one that cannot. */
const SUCCESS_MS_MAX = 30_000;
const FAILURE_MS = 2000;

const clusters: TestCluster[] = [];

afterEach(async () => {
  for (const cluster of clusters.splice(0)) await cluster.dispose();
});

async function start(...commands: readonly ServerCommand[]): Promise<TestCluster> {
  const cluster = await TestCluster.start(commands, tempDir());
  clusters.push(cluster);
  return cluster;
}

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

/** Whether the first member takes a write in time. */
function writes(cluster: TestCluster, deadlineMs: number): Promise<boolean> {
  const request = { key: bytes("a"), value: bytes("1") };
  return cluster.ask(0, (client) =>
    client.unary(KVService.put, request, { deadlineMs }).then(
      () => true,
      () => false,
    ),
  );
}

async function members(cluster: TestCluster): Promise<readonly Member[]> {
  const call = cluster.ask(0, (client) => client.unary(ClusterService.memberList, {}));
  return (await call).members;
}

test.each([
  ["etcd", () => genuine, false],
  ["etcdx called etcd", () => calledEtcd(ours), false],
  ["etcdx", () => ours, true],
] as const)("a wrong address beside a single member of %s", async (_, command, goesOn) => {
  const cluster = await start(command());
  const add = async (): Promise<Member | undefined> => {
    const peerURLs = [`http://127.0.0.1:${await freePort()}`];
    const call = cluster.ask(0, (client) => client.unary(ClusterService.memberAdd, { peerURLs }));
    return (await call).member;
  };
  const wrong = await add();
  expect(wrong?.isLearner).toBe(false);
  const deadlineMs = goesOn ? SUCCESS_MS_MAX : FAILURE_MS;
  expect(await writes(cluster, deadlineMs)).toBe(goesOn);
  const remove = cluster.ask(0, (client) =>
    client.unary(ClusterService.memberRemove, { ID: wrong?.ID ?? 0n }, { deadlineMs }),
  );
  if (!goesOn) return expect(remove).rejects.toThrow();
  await remove;
  await add();
  expect(await members(cluster)).toHaveLength(2);
});

test.each([
  ["ours", "etcdx", () => ours, 1],
  ["ours", "etcd", () => ours, 0],
  ["genuine", "etcdx", () => genuine, 1],
  ["genuine", "etcd", () => genuine, 0],
] as const)(
  "a new voter that is %s gets its vote while %s leads",
  async (_, __, command, leader) => {
    const cluster = await start(genuine, ours);
    await cluster.lead(leader);
    await cluster.whenHealthy(() => cluster.add(command(), { by: 1 }));
    await cluster.until("its vote", async () => {
      const all = await members(cluster);
      return (all.length === 3 && all.every(({ isLearner }) => !isLearner)) || undefined;
    });
    expect(await writes(cluster, SUCCESS_MS_MAX)).toBe(true);
  },
);
