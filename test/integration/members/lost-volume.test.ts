// SPDX-License-Identifier: Apache-2.0
// @module-tag consensus
//
// A member that starts without its volume, in the cases that the model in test/sim/startup leaves out.

import { rmSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { TestCluster } from "../../support/harness/cluster.ts";
import { readMetric } from "../../support/harness/metrics.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { ownServer, put, storedKeys } from "./members.ts";

const lastRejoinAt = (cluster: TestCluster, at: number) =>
  readMetric(cluster.member(at).process?.url ?? "", "etcdx_last_rejoin_seconds");

test("without --rejoin it elects no member that lags, and with it, it reports its rejoin", async () => {
  const commands = [ownServer(), ownServer(), ownServer()];
  const cluster = await TestCluster.start(commands, tempDir(), { args: ["--rejoin=false"] });
  onTestFinished(() => cluster.dispose());
  await cluster.lead(0);
  await cluster.ask(2, (client) => put(client, "known to all"));
  await cluster.kill(2, "SIGTERM");
  await cluster.ask(0, (client) => put(client, "acknowledged"));
  await Promise.all([cluster.kill(0), cluster.kill(1)]);
  rmSync(cluster.member(1).dataDir, { recursive: true });

  // The question outlasts a restart.
  await cluster.begin(1, ["--log-level=info"]);
  await cluster.member(1).process?.logged("starting local member");
  await cluster.kill(1);
  await Promise.all([cluster.begin(1), cluster.begin(2)]);
  const wiped = cluster.member(1).process;
  expect((await wiped?.exited())?.code).toBe(1);
  expect(wiped?.log).toContain("has already been bootstrapped");

  const beforeSeconds = Math.floor(Date.now() / 1000);
  await cluster.run(0);
  await cluster.begin(1, ["--rejoin"]);
  await cluster.sameHash();
  expect(await cluster.ask(1, storedKeys)).toEqual(new Set(["known to all", "acknowledged"]));
  expect(await lastRejoinAt(cluster, 1)).toBeGreaterThanOrEqual(beforeSeconds);
  expect(await lastRejoinAt(cluster, 0)).toBe(0);
});

test("the first member of a grown cluster stops serving a second one, also after a restart", async () => {
  const cluster = await TestCluster.start([ownServer()], tempDir());
  onTestFinished(() => cluster.dispose());
  await cluster.add(ownServer());
  await cluster.sameHash();
  expect(await lastRejoinAt(cluster, 1)).toBe(0);
  await Promise.all([cluster.kill(0), cluster.kill(1)]);
  const { name, peerUrl, dataDir } = cluster.member(0);
  rmSync(dataDir, { recursive: true });
  for (const isRestarted of [true, false]) {
    await cluster.begin(0, [`--initial-cluster=${name}=${peerUrl}`, "--log-level=info"]);
    await cluster.member(0).process?.logged("ready to serve client requests");
    if (isRestarted) await cluster.kill(0, "SIGTERM");
  }
  await cluster.begin(1);
  const first = cluster.member(0).process;
  expect((await first?.exited())?.code).toBe(1);
  expect(first?.log).toContain("created a second cluster");
});
