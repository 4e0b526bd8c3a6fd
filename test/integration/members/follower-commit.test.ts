// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough

import { expect, onTestFinished, test } from "vitest";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import { readMetric } from "../../support/harness/metrics.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

const key = Buffer.from("k");

test("--follower-commit: a follower applies a write whose acknowledgement the leader never reads", async () => {
  // The follower is paused for a moment, which must not end the leadership.
  const args = ["--follower-commit"];
  const cluster = await TestCluster.start([etcdxCommand(), etcdxCommand()], tempDir(), { args });
  onTestFinished(() => cluster.dispose());
  const leader = await cluster.leader();
  const follower = 1 - leader;
  const metric = (name: string) => readMetric(cluster.endpoints[leader], name);
  const put = () => cluster.ask(leader, (client) => client.unary(KVService.put, { key }));
  await put();
  await cluster.sameHash();
  await expect.poll(() => metric("etcdx_connected_peers")).toBe(1);
  await cluster.member(follower).process?.pause();
  const syncs = () => metric("etcd_disk_wal_fsync_duration_seconds_count");
  const before = await syncs();
  put().catch(() => {});
  await expect.poll(() => metric("etcd_server_proposals_pending")).toBe(1);
  await expect.poll(syncs).toBeGreaterThan(before);
  // The iteration that follows the sync has ended by the next response.
  await cluster.status(leader);
  await cluster.member(leader).process?.pause();
  cluster.member(follower).process?.resume();
  const get = () =>
    cluster.ask(follower, (client) => client.unary(KVService.range, { key, serializable: true }));
  await expect.poll(async () => (await get()).kvs[0]?.version).toBe(2);
});
