// SPDX-License-Identifier: Apache-2.0
// @module-tag clients
// The counters of trouble move when the trouble happens.

import { expect, onTestFinished, test } from "vitest";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import { readMetric } from "../../support/harness/metrics.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

const key = Buffer.from("k");

test("leader changes, slow applies, abandoned writes and reads without a quorum are counted", async () => {
  const args = ["--warning-apply-duration=1ns"];
  const cluster = await TestCluster.start([etcdxCommand(), etcdxCommand()], tempDir(), { args });
  onTestFinished(() => cluster.dispose());
  const value = (name: string) => readMetric(cluster.endpoints[0], `etcd_server_${name}_total`);
  const expectRise = async (name: string, cause: () => Promise<unknown>): Promise<void> => {
    const before = await value(name);
    await cause();
    await expect.poll(() => value(name), { message: name }).toBeGreaterThan(before);
  };
  const get = () => cluster.ask(0, (client) => client.unary(KVService.range, { key }));
  const put = (deadlineMs = 10_000) =>
    cluster.ask(0, (client) => client.unary(KVService.put, { key }, { deadlineMs }));

  await cluster.lead(1);
  await expectRise("leader_changes_seen", () => cluster.lead(0));
  await expectRise("slow_apply", put);
  await expectRise("slow_apply", get);
  await expectRise("proposals_failed", async () => {
    await cluster.processes[1]?.pause();
    await expect(put(500)).rejects.toThrow(/deadline/i);
    cluster.processes[1]?.resume();
  });
  await cluster.kill(1);
  await expectRise("slow_read_indexes", () => expect(get()).rejects.toThrow("timed out"));
});
