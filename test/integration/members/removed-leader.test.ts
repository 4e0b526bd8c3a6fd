// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough

import { expect, onTestFinished, test } from "vitest";
import { ClusterService, LeaseService } from "../../../src/api/gen/etcdserverpb.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

test("a follower whose leader was removed forwards a lease call to the next one", async () => {
  const commands = Array.from({ length: 3 }, () => etcdxCommand());
  const args = ["--strict-reconfig-check=false"];
  const cluster = await TestCluster.start(commands, tempDir(), { hasDefaultTimeouts: true, args });
  onTestFinished(() => cluster.dispose());
  const leader = await cluster.leader();
  const leaderId = await cluster.id(leader);
  await cluster.ask((leader + 1) % 3, async (client) => {
    const { ID } = await client.unary(LeaseService.leaseGrant, { TTL: 600 });
    await client.unary(ClusterService.memberRemove, { ID: leaderId });
    const lease = await client.unary(LeaseService.leaseTimeToLive, { ID });
    expect(lease).toMatchObject({ ID, grantedTTL: 600 });
  });
});
