// SPDX-License-Identifier: Apache-2.0
//
// What etcd itself says about each revision, for sources that do not have its Raft log.

import { expect } from "vitest";
import { KVService, MaintenanceService } from "../../../src/api/gen/etcdserverpb.ts";
import type { TestCluster } from "../../support/harness/cluster.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";

const ALL = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };

async function stateAt(client: GrpcClient, revision: number) {
  const { kvs } = await client.unary(KVService.range, { ...ALL, revision });
  const { hash, compactRevision } = await client.unary(MaintenanceService.hashKV, { revision });
  return { kvs, hash, compactRevision };
}

export class RealStates {
  readonly #cluster: TestCluster;
  readonly #states = new Map<number, Awaited<ReturnType<typeof stateAt>>>();

  constructor(cluster: TestCluster) {
    this.#cluster = cluster;
  }

  /** Must precede each compaction. */
  record(): Promise<void> {
    return this.#cluster.ask(0, async (client) => {
      const { header } = await client.unary(KVService.range, { ...ALL, countOnly: true });
      for (let revision = this.#states.size + 1; revision <= (header?.revision ?? 0); revision++)
        this.#states.set(revision, await stateAt(client, revision));
    });
  }

  /** Starts the cluster's etcd on a restored directory, and compares keys, their metadata and the hash. */
  async compare(dataDir: string, revision: number): Promise<void> {
    await this.record();
    const wanted = this.#states.get(revision) ?? expect.unreachable();
    const args = ["--heartbeat-interval=10", "--election-timeout=100"];
    const server = await ServerProcess.start(this.#cluster.member(0).command, { dataDir, args });
    const client = new GrpcClient(server.endpoint);
    try {
      const { header } = await client.unary(KVService.range, { ...ALL, countOnly: true });
      expect.soft(header?.revision).toBe(revision);
      let found = await stateAt(client, 0);
      // A compaction is recorded late, and the hash depends on it.
      if (found.compactRevision < wanted.compactRevision) {
        await client.unary(KVService.compact, { revision: wanted.compactRevision, physical: true });
        found = await stateAt(client, 0);
      }
      // The record of a revision is from before the compaction at that revision.
      if (found.compactRevision === revision) expect.soft(found.kvs).toEqual(wanted.kvs);
      else expect.soft(found, `revision ${revision}`).toEqual(wanted);
    } finally {
      client.close();
      await server.kill("SIGKILL");
    }
  }
}
