// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { TestCluster } from "../../support/harness/cluster.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import { asShipped, etcdxCommand } from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { put } from "./members.ts";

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
