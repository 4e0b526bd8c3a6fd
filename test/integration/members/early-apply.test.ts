// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough

import { expect, test } from "vitest";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { ctlProgram } from "../../../src/commands/ctl/index.ts";
import { runOwn } from "../commands/run-ctl.ts";
import { BEYOND_WINDOW, earlyApplyCluster } from "./early-apply-cluster.ts";

/** kubeadm's liveness probes, of its current and of its earlier releases. */
const LIVENESS = ["/livez", "/health?exclude=NOSPACE&serializable=true"];

test("--early-apply: a stalled leader serves, operators see its disk, and a kill loses nothing", async () => {
  const { cluster, server, calls, stall, puts, metric, statusOf, untilReported } =
    await earlyApplyCluster(0);
  await stall();
  await puts(1);
  await untilReported();
  await expect.poll(() => cluster.leader()).not.toBe(0);
  await puts(BEYOND_WINDOW);
  expect((await calls.get("k"))?.version).toBe(1 + BEYOND_WINDOW);

  await server.logged("requests are served until the WAL backlog reaches its limit");
  expect(await Promise.all(["/health", ...LIVENESS].map(statusOf))).toEqual([503, 200, 200]);
  expect(await metric("etcdx_stall_seconds")).toBeGreaterThan(1);
  expect(await metric("etcdx_wal_backlog_bytes")).toBeGreaterThan(BEYOND_WINDOW * 1024);
  const endpoints = `--endpoints=${server.url}`;
  const [doctor, top] = await Promise.all([
    runOwn(ctlProgram, ["doctor", endpoints]),
    runOwn(ctlProgram, ["top", "--once", endpoints]),
  ]);
  expect(doctor.stdout).toContain("n1 has a stalled disk");
  expect(top.stdout).toContain("the disk is stalled on n1");

  await cluster.kill(0);
  await cluster.run(0);
  const request = { key: Buffer.from("k"), serializable: true };
  const { kvs } = await cluster.ask(0, (client) => client.unary(KVService.range, request));
  expect(kvs[0]?.version).toBe(1 + BEYOND_WINDOW);
  await cluster.sameHash();
});
