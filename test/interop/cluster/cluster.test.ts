// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough
//
// Clusters of our members and genuine ones, under load, with failing members.

import { afterEach, expect, onTestFinished, test } from "vitest";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { grant, withKeepAlive } from "../../integration/conformance/subjects/leases.ts";
import { MemberCalls } from "../../integration/conformance/subjects/store.ts";
import { type ClusterOptions, TestCluster } from "../../support/harness/cluster.ts";
import { ClusterLoad, type LoadResult } from "../../support/harness/cluster-load.ts";
import {
  etcdxCommand,
  genuineCommand,
  type ServerCommand,
} from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { problemsOf, writeSome } from "../member-swap.ts";

const etcdx = etcdxCommand();
const etcd = genuineCommand();

const ours = etcdx as ServerCommand;
const genuine = etcd as ServerCommand;
const mixed = [ours, genuine, ours];
const TIMEOUT_MS = 180_000;
const LANES = 8;
const clusters: TestCluster[] = [];

afterEach(async () => {
  for (const cluster of clusters.splice(0)) await cluster.dispose();
});

async function startCluster(
  commands: readonly ServerCommand[],
  options?: ClusterOptions,
): Promise<TestCluster> {
  const cluster = await TestCluster.start(commands, tempDir(), options);
  clusters.push(cluster);
  return cluster;
}

async function checkLoad(cluster: TestCluster, result: LoadResult): Promise<void> {
  expect(await problemsOf(cluster, result)).toEqual([]);
}

const sides = [
  { side: "ours", leader: 0, follower: 1 },
  { side: "genuine", leader: 1, follower: 0 },
];

test.for(sides)(
  "a follower that missed 15,000 puts of a leader that is $side comes back under load",
  { timeout: TIMEOUT_MS },
  async ({ leader, follower }) => {
    const cluster = await startCluster(mixed);
    await cluster.lead(leader);
    const load = new ClusterLoad(cluster.endpoints, LANES * 4);
    await writeSome(cluster, load, 500);
    await cluster.kill(follower);
    await writeSome(cluster, load, 15_000);
    await cluster.run(follower);
    await writeSome(cluster, load, 500);
    await checkLoad(cluster, await load.stop());
  },
);

test.for(sides)(
  "a leader that is $side is killed, and another leads on",
  { timeout: TIMEOUT_MS },
  async ({ leader }) => {
    const cluster = await startCluster(mixed, { hasDefaultTimeouts: true });
    await cluster.lead(leader);
    const load = new ClusterLoad(cluster.endpoints, LANES);
    await writeSome(cluster, load, 500);
    await cluster.kill(leader);
    await writeSome(cluster, load, 500);
    await cluster.run(leader);
    await writeSome(cluster, load, 500);
    await checkLoad(cluster, await load.stop());
  },
);

test.for(sides)(
  "a leader that is $side is stopped for a while, and another leads on",
  { timeout: TIMEOUT_MS },
  async ({ leader }) => {
    const cluster = await startCluster(mixed, { hasDefaultTimeouts: true });
    await cluster.lead(leader);
    const awake = cluster.endpoints.filter((_, at) => at !== leader);
    const load = new ClusterLoad(awake, LANES);
    await writeSome(cluster, load, 500);
    const pid = cluster.member(leader).process?.pid ?? 0;
    process.kill(pid, "SIGSTOP");
    await writeSome(cluster, load, 500);
    process.kill(pid, "SIGCONT");
    await writeSome(cluster, load, 500);
    await checkLoad(cluster, await load.stop());
  },
);

test.for(sides)(
  "a leader that is $side is cut off, and serves no outdated reads",
  { timeout: TIMEOUT_MS },
  async ({ leader }) => {
    const cluster = await startCluster(mixed, { isGated: true, hasDefaultTimeouts: true });
    await cluster.lead(leader);
    const key = new TextEncoder().encode("load/0/0");
    const others = cluster.endpoints.filter((_, at) => at !== leader);
    const load = new ClusterLoad(others, LANES);
    await writeSome(cluster, load, 500);
    await cluster.cutOff(leader);
    await writeSome(cluster, load, 500);
    const read = cluster.ask(leader, (client) => client.unary(KVService.range, { key }));
    await expect(read).rejects.toThrow();
    cluster.rejoin();
    await writeSome(cluster, load, 500);
    await checkLoad(cluster, await load.stop());
  },
);

test.for(sides)(
  "followers forward concurrent renewals to a leader that is $side",
  { timeout: TIMEOUT_MS },
  async ({ leader }) => {
    const cluster = await startCluster(mixed);
    await cluster.lead(leader);
    const ids = Array.from({ length: 20 }, (_, at) => BigInt(at + 1));
    // Every other lease does not exist.
    const ttlOf = (id: bigint): number => (id % 2n === 0n ? 600 + Number(id) : 0);
    const followers = cluster.endpoints
      .filter((_, at) => at !== leader)
      .map((endpoint) => new MemberCalls(endpoint));
    for (const follower of followers) onTestFinished(() => follower.client.close());
    for (const [at, follower] of followers.entries()) {
      for (const id of ids) if (at === 0 && ttlOf(id) > 0) await grant(follower, ttlOf(id), id);
      const renewed = new Map<bigint, number>();
      await withKeepAlive(follower, async (stream) => {
        for (const ID of ids) stream.send({ ID });
        for (const _ of ids) {
          const { ID, TTL } = await stream.next();
          renewed.set(ID, TTL);
        }
      });
      expect(renewed).toEqual(new Map(ids.map((id) => [id, ttlOf(id)])));
    }
  },
);
