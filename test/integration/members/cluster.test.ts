// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough

import { expect, onTestFinished, test, vi } from "vitest";
import { KVService, LeaseService } from "../../../src/api/gen/etcdserverpb.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import { asShipped, etcdxCommand } from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { ownServer, put } from "./members.ts";

const PUTS = 200;

test("writes leave no lines in the members' logs", async () => {
  const ours = asShipped(etcdxCommand());
  const args = ["--log-level=info"];
  const cluster = await TestCluster.start([ours, ours, ours], tempDir(), { args });
  const client = new GrpcClient(cluster.endpoints[0] ?? "");
  for (let at = 0; at < PUTS; at += 1) await put(client, `k${at}`);
  client.close();
  await cluster.sameHash();
  const logs = cluster.members.map((member) => member.process?.log ?? "no log");
  expect(logs.join("").match(/.*entry at index.*/g)).toBeNull();
  await cluster.dispose();
});

/** etcd gives the first two at each start, and the other two if the machine is busy. */
const WARNINGS_OF_ETCD = [
  "Running http and grpc server on single port. This is not recommended for production.",
  "simple token is not cryptographically signed",
  "apply request took too long",
  "leader failed to send out heartbeat on time",
];
/** The harness overrides the flags of a single member. */
const REPEATED_FLAGS = "set more than once; only one of them takes effect";

test("a healthy cluster gives no warning that etcd would not give", async () => {
  const ours = ownServer();
  const cluster = await TestCluster.start([ours, ours, ours], tempDir());
  onTestFinished(() => cluster.dispose());
  const client = new GrpcClient(cluster.endpoints[0] ?? "");
  onTestFinished(() => client.close());
  const lease = await client.unary(LeaseService.leaseGrant, { TTL: 1 });
  const key = Buffer.from("leased");
  await client.unary(KVService.put, { key, lease: lease.ID });
  // The periodic jobs run several times until the lease expires.
  const hasExpired = async (): Promise<void> => {
    await put(client, "k");
    expect((await client.unary(KVService.range, { key })).count).toBe(0);
  };
  await vi.waitFor(hasExpired, { timeout: 30_000 });
  await client.unary(KVService.compact, { revision: 3, physical: true });
  const lines = cluster.processes.flatMap(({ log }) => log.split("\n").filter(Boolean));
  const warnings = lines
    .map((line) => JSON.parse(line).msg)
    .filter((text) => text !== REPEATED_FLAGS);
  expect(warnings.filter((text) => !WARNINGS_OF_ETCD.includes(text))).toEqual([]);
});
