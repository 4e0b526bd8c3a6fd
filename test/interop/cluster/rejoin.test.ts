// SPDX-License-Identifier: Apache-2.0
// @module-tag consensus
//
// What becomes of a member whose disk was replaced, or restored from an older copy?

import { cpSync, rmSync } from "node:fs";
import { afterEach, expect, test } from "vitest";
import {
  AuthService,
  ClusterService,
  KVService,
  type Member,
} from "../../../src/api/gen/etcdserverpb.ts";
import { JOINING, TestCluster } from "../../support/harness/cluster.ts";
import {
  etcdxCommand,
  genuineCommand,
  type ServerCommand,
} from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

const etcdx = etcdxCommand();
const etcd = genuineCommand();
const ours = etcdx as ServerCommand;
const genuine = etcd as ServerCommand;
const LAST = 2;
const clusters: TestCluster[] = [];

afterEach(async () => {
  for (const cluster of clusters.splice(0)) await cluster.dispose();
});

/** Three members; the last one may rejoin if it is ours. */
async function start(other: ServerCommand, last: ServerCommand): Promise<TestCluster> {
  const cluster = await TestCluster.start([other, other, last], tempDir(), {
    argsOf: (at) => (at === LAST && last === ours ? ["--rejoin"] : []),
  });
  clusters.push(cluster);
  await cluster.lead(0);
  await write(cluster, 0);
  return cluster;
}

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

async function write(cluster: TestCluster, by: number): Promise<void> {
  await cluster.ask(by, async (client) => {
    for (let at = 0; at < 20; at++) {
      await client.unary(KVService.put, { key: bytes(`${at}`), value: bytes("1") });
    }
  });
}

async function members(cluster: TestCluster): Promise<readonly Member[]> {
  const call = cluster.ask(0, (client) => client.unary(ClusterService.memberList, {}));
  return (await call).members;
}

/** Starts the last member, and waits until it votes under another ID: without it there is no majority. */
async function expectReturn(cluster: TestCluster, oldId: bigint): Promise<void> {
  await cluster.run(LAST);
  expect((await members(cluster)).map(({ isLearner }) => isLearner)).toEqual([false, false, false]);
  expect(await cluster.id(LAST)).not.toBe(oldId);
  await cluster.kill(1);
  await write(cluster, LAST);
}

function lose({ dataDir }: { readonly dataDir: string }): void {
  rmSync(dataDir, { recursive: true });
}

test("an etcd that has lost its disk stays away", async () => {
  const cluster = await start(genuine, genuine);
  await cluster.kill(LAST);
  lose(cluster.member(LAST));
  await cluster.begin(LAST);
  const { process } = cluster.member(LAST);
  expect(await process?.exited()).toMatchObject({ code: 1 });
  expect(process?.log).toContain("has already been bootstrapped");
});

test.each([
  ["ours", () => ours],
  ["genuine", () => genuine],
] as const)("one that has lost its disk comes back to members that are %s", async (_, other) => {
  const cluster = await start(other(), ours);
  const id = await cluster.id(LAST);
  await cluster.kill(LAST);
  lose(cluster.member(LAST));
  await expectReturn(cluster, id);
});

test("one comes back to members that are genuine and have users", async () => {
  const cluster = await start(genuine, ours);
  const id = await cluster.id(LAST);
  await cluster.ask(0, async (client) => {
    await client.unary(AuthService.userAdd, { name: "root", password: "secret" });
    await client.unary(AuthService.roleAdd, { name: "root" });
    await client.unary(AuthService.userGrantRole, { user: "root", role: "root" });
    await client.unary(AuthService.authEnable, {});
  });
  await cluster.kill(LAST);
  lose(cluster.member(LAST));
  await cluster.begin(LAST);
  const login = { name: "root", password: "secret" };
  await cluster.until("its vote", () =>
    cluster.ask(0, async (client) => {
      const { token } = await client.unary(AuthService.authenticate, login);
      const { members: all } = await client.unary(
        ClusterService.memberList,
        {},
        { metadata: { token } },
      );
      const isVoting = all.length === 3 && all.every(({ isLearner }) => !isLearner);
      return (isVoting && all.every(({ ID }) => ID !== id)) || undefined;
    }),
  );
});

test("one with an older copy of its data ends, and comes back when started", async () => {
  const cluster = await start(ours, ours);
  const id = await cluster.id(LAST);
  const member = cluster.member(LAST);
  await cluster.kill(LAST, "SIGTERM");
  const copy = `${member.dataDir}-copy`;
  cpSync(member.dataDir, copy, { recursive: true });
  await cluster.run(LAST);
  await write(cluster, LAST);
  await cluster.kill(LAST);
  lose(member);
  cpSync(copy, member.dataDir, { recursive: true });
  await cluster.begin(LAST);
  expect(await member.process?.exited()).toMatchObject({ code: 1 });
  await expectReturn(cluster, id);
});

test("the second member of a cluster starts with the flag as without", async () => {
  const cluster = await TestCluster.start([genuine], tempDir());
  clusters.push(cluster);
  await cluster.announce(ours);
  await cluster.begin(1, [...JOINING, "--rejoin"]);
  await cluster.leader();
  await write(cluster, 1);
});
