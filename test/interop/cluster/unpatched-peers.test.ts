// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough

import { existsSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { AuthService } from "../../../src/api/gen/etcdserverpb.ts";
import { JOINING, TestCluster } from "../../support/harness/cluster.ts";
import {
  etcdxCommand,
  oldestCommands,
  type ServerCommand,
} from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { runEtcdx } from "../etcdx-process.ts";

const REFUSAL = "n1 from 3.6.0 to 3.6.14";
const unpatched = oldestCommands().filter(({ name }) => name === "etcd 3.6.0");

async function clusterOf(commands: readonly ServerCommand[]): Promise<TestCluster> {
  const cluster = await TestCluster.start(commands, tempDir(), { args: ["--bcrypt-cost=4"] });
  onTestFinished(() => cluster.dispose());
  return cluster;
}

function enableAuth(cluster: TestCluster, at: number): Promise<void> {
  return cluster.ask(at, async (client) => {
    await client.unary(AuthService.userAdd, { name: "root", password: "root" });
    await client.unary(AuthService.userGrantRole, { user: "root", role: "root" });
    await client.unary(AuthService.authEnable, {});
  });
}

function checkConfig(cluster: TestCluster, at: number, ...flags: string[]) {
  const { name, peerUrl, dataDir } = cluster.member(at);
  const peers = cluster.members.map((member) => `${member.name}=${member.peerUrl}`).join();
  const identity = [`--name=${name}`, `--initial-advertise-peer-urls=${peerUrl}`];
  const places = [`--data-dir=${dataDir}`, `--initial-cluster=${peers}`];
  return runEtcdx(["server", "--check-config", ...identity, ...places, ...flags]);
}

test.each(unpatched)(
  "with authentication, a takeover beside $name needs a flag, and a restart does not",
  async (etcd) => {
    const cluster = await clusterOf([etcd, etcd, etcd]);
    await enableAuth(cluster, 2);
    await cluster.kill(2, "SIGTERM");
    const member = Object.assign(cluster.member(2), { command: etcdxCommand() });
    const check = await checkConfig(cluster, 2);
    expect([check.status, check.stdout + check.stderr]).toEqual([
      1,
      expect.stringContaining(REFUSAL),
    ]);
    await expect(cluster.run(2)).rejects.toThrow(REFUSAL);
    expect(existsSync(join(member.dataDir, "member/snap/db"))).toBe(true);

    await cluster.begin(2, ["--allow-unpatched-peers", "--log-level=info"]);
    await member.process?.logged("ready to serve client requests");
    await cluster.kill(2, "SIGTERM");
    await cluster.run(2);
  },
);

test.each(unpatched)(
  "with authentication, a new member beside $name needs a flag, and a restart does not",
  async (etcd) => {
    const cluster = await clusterOf([etcd, etcd]);
    const at = await cluster.whenHealthy(() => cluster.announce(etcdxCommand()));
    await enableAuth(cluster, 0);
    const check = await checkConfig(cluster, at, ...JOINING);
    expect([check.status, check.stdout + check.stderr]).toEqual([
      0,
      expect.stringContaining(REFUSAL),
    ]);
    // The second start has the data that the first one has copied.
    for (const _ of ["empty", "with data"]) {
      await cluster.begin(at, JOINING);
      await cluster.member(at).process?.logged(REFUSAL);
      expect(await cluster.member(at).process?.exited()).toMatchObject({ code: 1 });
    }
    await cluster.begin(at, ["--allow-unpatched-peers", "--log-level=info"]);
    await cluster.member(at).process?.logged("ready to serve client requests");
    await cluster.kill(at);
    await cluster.run(at);
  },
);

test.each(unpatched)("without authentication, a new member joins $name", async (etcd) => {
  const cluster = await clusterOf([etcd]);
  await cluster.add(etcdxCommand());
  await expect.poll(() => cluster.memberNames(0)).toContain("n2");
});
