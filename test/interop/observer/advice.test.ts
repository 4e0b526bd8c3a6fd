// SPDX-License-Identifier: Apache-2.0
// @module-tag operations
//
// The incidents that an observer can cause. Each test follows the advice of `doctor`.

import { expect, test } from "vitest";
import { JOINING } from "../../support/harness/cluster.ts";
import { metricsText, readMetric } from "../../support/harness/metrics.ts";
import { runEtcdx } from "../etcdx-process.ts";
import { ETCD, ObservedCluster, POLL, RELEASES } from "./observed-cluster.ts";

const doctor = async ({ cluster }: ObservedCluster): Promise<string> =>
  (await runEtcdx(["doctor", `--endpoints=${cluster.endpoints[0]}`])).stdout.replace(/\s+/g, " ");

test("a voter from an inventory joins, although the quorum is lost", async () => {
  const observed = await ObservedCluster.create([ETCD]);
  const { cluster } = observed;
  await observed.start();
  await cluster.whenHealthy(() => cluster.announce(ETCD));
  await cluster.begin(1, JOINING);
  await cluster.member(1).process?.exited();
  expect(cluster.member(1).process?.log).toContain("member count is unequal");
  const entry = /Add (\S+) to the new member's/.exec(await doctor(observed))?.[1];
  expect(entry).toBe(`observer=${observed.peerUrl}`);
  const list = cluster.members.map(({ name, peerUrl }) => `${name}=${peerUrl}`);
  await cluster.begin(1, [...JOINING, `--initial-cluster=${list},${entry}`]);
  await expect.poll(() => observed.put("a", "1"), POLL).toBeGreaterThan(0);
});

test.each(RELEASES)("a leader of $name serves again after a hung transfer", async (etcd) => {
  const prefix = etcd.name === "etcd 3.5" ? "experimental-" : "";
  const args = ["--snapshot-count=5", `--${prefix}snapshot-catchup-entries=5`];
  const observed = await ObservedCluster.create([etcd], { args });
  const [endpoint = ""] = observed.cluster.endpoints;
  // Far more than the sockets buffer.
  for (let at = 0; at < 80; at++) await observed.put(`large/${at}`, "v".repeat(1e6));
  observed.begin();
  await observed.logged("receiving database snapshot");
  observed.signal("SIGSTOP");
  expect(await metricsText(endpoint)).toMatch(/snapshot_send_inflights_total.* 1/);
  const defrag = runEtcdx(["ctl", `--endpoints=${endpoint}`, "--command-timeout=5m", "defrag"]);
  await expect.poll(() => readMetric(endpoint, "etcd_disk_defrag_inflight"), POLL).toBe(1);
  await expect
    .poll(() => doctor(observed), POLL)
    .toMatch(/^(?!.*util recover).*is blocked by the transfer.*SIGKILL/);
  await observed.stop("SIGKILL");
  expect((await defrag).status).toBe(0);
  expect(await observed.put("a", "1")).toBeGreaterThan(0);
});
