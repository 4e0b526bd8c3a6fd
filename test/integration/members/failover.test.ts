// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough
// The switches, counters and log lines of early elections and repeated writes.

import { expect, onTestFinished, test } from "vitest";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import { readMetric } from "../../support/harness/metrics.ts";
import { calledEtcd, etcdxCommand } from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

const key = Buffer.from("k");

test.each([
  { flags: [], count: 1 },
  { flags: ["--early-election=false", "--repeat-lost-writes=false"], count: 0 },
])("a write is on its way to a leader that is killed, with $flags", async ({ flags, count }) => {
  const command = calledEtcd(etcdxCommand());
  const args = ["--log-level=info", ...flags];
  const cluster = await TestCluster.start([command, command, command], tempDir(), { args });
  onTestFinished(() => cluster.dispose());
  const leader = await cluster.leader();
  const asker = (leader + 1) % 3;
  const metric = (name: string) => readMetric(cluster.endpoints[asker], name);
  await expect.poll(() => metric("etcdx_connected_peers")).toBe(2);
  await cluster.member(leader).process?.pause();
  const put = cluster.ask(asker, (client) => client.unary(KVService.put, { key }));
  put.catch(() => {});
  await expect.poll(() => metric("etcd_server_proposals_pending")).toBe(1);
  await cluster.kill(leader);
  await cluster.leader();
  if (count > 0) await put;
  const { kvs } = await cluster.ask(asker, async (client) => {
    await client.unary(KVService.put, { key: Buffer.from("later") });
    return client.unary(KVService.range, { key });
  });
  expect(kvs[0]?.version ?? 0).toBe(count);
  expect(await metric("etcdx_early_elections_total")).toBe(count);
  expect(await metric("etcdx_repeated_writes_total")).toBe(count);
  const log = cluster.member(asker).process?.log ?? "";
  for (const line of ["before the election timeout", "proposed writes again"])
    expect(log.includes(line), line).toBe(count > 0);
});
