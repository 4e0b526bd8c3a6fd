// SPDX-License-Identifier: Apache-2.0
// @module-tag clients
//
// One of our members in a cluster with two of etcd while users and roles change: all three must
// store the same rows.

import { join } from "node:path";
import { test } from "vitest";
import { AuthService } from "../../../src/api/gen/etcdserverpb.ts";
import { openLmdbBackend } from "../../../src/core/backend/index.ts";
import { BoltReader } from "../../../src/core/bolt/index.ts";
import { NodeDisk } from "../../../src/platform/node-disk.ts";
import { expectSameRows } from "../../sim/replica/replayed-log.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import { etcdxCommand, genuineCommand } from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { writeAuthHistory } from "./auth-history.ts";

const genuine = genuineCommand();
const ours = etcdxCommand();

const CALLS = 600;
const OURS = 2;

test("members of etcd and ours agree on users, roles, auth revision and keys", async () => {
  if (genuine === undefined || ours === undefined) return;
  const cluster = await TestCluster.start([genuine, genuine, ours], tempDir(), {
    args: ["--bcrypt-cost=4"],
  });
  try {
    await cluster.ask(0, (client) => writeAuthHistory(client, 7, CALLS / 2));
    await cluster.kill(OURS, "SIGTERM");
    await cluster.run(OURS);
    await cluster.ask(1, (client) => writeAuthHistory(client, 8, CALLS / 2));
    // Without authentication, so that `sameHash` can ask every member.
    await cluster.ask(0, async (client) => {
      const { token } = await client.unary(AuthService.authenticate, ROOT);
      await client.unary(AuthService.authDisable, {}, { metadata: { token } });
    });
    await cluster.sameHash();
    await Promise.all([0, 1, 2].map((at) => cluster.kill(at, "SIGTERM")));
    await expectSameDirectories(cluster.member(0).dataDir, cluster.member(OURS).dataDir);
  } finally {
    await cluster.dispose();
  }
});

const ROOT = { name: "root", password: "root" };

async function expectSameDirectories(theirs: string, ourDirectory: string): Promise<void> {
  const file = new NodeDisk().open(join(theirs, "member/snap/db"), "read");
  const backend = await openLmdbBackend(join(ourDirectory, "member/snap/store.lmdb"));
  try {
    expectSameRows(backend, new BoltReader(file));
  } finally {
    file.close();
    await backend.close();
  }
}
