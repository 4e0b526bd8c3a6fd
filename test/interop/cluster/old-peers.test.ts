// SPDX-License-Identifier: Apache-2.0
// @module-tag consensus
//
// etcd 3.4 panics on entries of later versions. However our member gets into its cluster, it must not.

import { existsSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { TestCluster } from "../../support/harness/cluster.ts";
import {
  distributionCommand,
  etcdxCommand,
  type ServerCommand,
} from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

const etcdx = etcdxCommand();
const old = distributionCommand() as ServerCommand;

async function oldCluster(): Promise<TestCluster> {
  const cluster = await TestCluster.start([old, old, old], tempDir());
  onTestFinished(() => cluster.dispose());
  for (const at of [0, 1, 2]) {
    const version = async () => (await cluster.versions(at))["etcdcluster"];
    await expect.poll(version).toBe("3.4.0");
  }
  return cluster;
}

async function replace(cluster: TestCluster, at: number): Promise<void> {
  await cluster.kill(at, "SIGTERM");
  cluster.member(at).command = etcdx;
}

describe("with etcd 3.4", () => {
  test("a takeover is refused, and changes nothing, while a peer runs it", async () => {
    const cluster = await oldCluster();
    await replace(cluster, 0);
    await expect(cluster.run(0)).rejects.toThrow(/runs etcd 3\.4.* upgrade all members/);
    expect(existsSync(join(cluster.member(0).dataDir, "member/snap/store.lmdb"))).toBe(false);
    cluster.member(0).command = old;
    await cluster.run(0);
    await cluster.sameHash();
  });

  test("a peer that was down during the takeover of the others survives its return", async () => {
    const cluster = await oldCluster();
    await cluster.kill(2, "SIGTERM");
    await Promise.all([replace(cluster, 0), replace(cluster, 1)]);
    await Promise.all([cluster.run(0), cluster.run(1)]);
    await cluster.run(2);
    const status = await fetch(`http://${cluster.endpoints[0]}/v3/auth/status`, {
      method: "POST",
      body: "{}",
    });
    expect(await status.text()).toContain("etcdserver: not capable");
    await cluster.sameHash();
    await replace(cluster, 2);
    await cluster.run(2);
    const version = async () => (await cluster.versions(0))["etcdcluster"];
    await expect.poll(version).toBe("3.7.0");
  });

  test("a member does not take part in a new cluster", async () => {
    const cluster = await TestCluster.start([old, old, etcdx], tempDir(), { absent: [2] });
    onTestFinished(() => cluster.dispose());
    await expect(cluster.run(2)).rejects.toThrow(/runs etcd 3\.4/);
    await cluster.sameHash();
  });
});
