// SPDX-License-Identifier: Apache-2.0
// @module-tag store

import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { ClusterService, KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { lastValidSnapshot, Wal } from "../../../src/core/wal/index.ts";
import { NodeDisk } from "../../../src/platform/node-disk.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import { etcdxCommand, peerCommands } from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

const key = Buffer.from("a");

/** What a power loss does to etcd's WAL, whose last commit index is not synced. */
function lowerCommitIndex(dataDir: string): void {
  const [disk, directory] = [new NodeDisk(), join(dataDir, "member/wal")];
  const start = lastValidSnapshot(disk, directory) ?? expect.unreachable();
  const { wal, hardState } = Wal.open(disk, directory, start);
  wal.append({ ...hardState, commit: hardState.commit - 3 }, []);
  wal.syncNow();
  wal.close();
}

test.each(peerCommands())(
  "a member that needs a Raft snapshot forms a quorum with $name after its power loss",
  async (etcd) => {
    const args = ["--snapshot-count=50", "--log-level=info", "--strict-reconfig-check=false"];
    const cluster = await TestCluster.start([etcd, etcd, etcdxCommand()], tempDir(), { args });
    onTestFinished(() => cluster.dispose());
    await cluster.lead(0);
    await cluster.kill(2);
    await cluster.ask(0, async (client) => {
      for (let count = 0; count < 60; count++) await client.unary(KVService.put, { key });
      const learner = { peerURLs: ["http://127.0.0.1:1"], isLearner: true };
      await client.unary(ClusterService.memberAdd, learner);
      // This commits the database.
      await client.unary(KVService.compact, { revision: 2, physical: true });
    });
    await cluster.kill(0);
    await cluster.kill(1);
    lowerCommitIndex(cluster.member(0).dataDir);

    await Promise.all([cluster.run(0), cluster.run(2)]);
    expect(cluster.member(2).process?.log).toContain("applied snapshot");
    await cluster.ask(2, (client) => client.unary(KVService.put, { key }));
    await cluster.kill(2);
    await cluster.run(2);
    const { kvs } = await cluster.ask(2, (client) => client.unary(KVService.range, { key }));
    expect(kvs).toMatchObject([{ version: 61 }]);
    expect((await cluster.memberNames(2)).sort()).toEqual(["", "n1", "n2", "n3"]);
    await cluster.sameHash();
  },
);
