// SPDX-License-Identifier: Apache-2.0
// @module-tag consensus
//
// Revisions, Raft indexes and terms pass 2^31 and 2^32 in a cluster of two etcdx members and one of
// etcd, whose responses are the expected values.

import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import {
  KVService,
  MaintenanceService,
  type WatchResponse,
  WatchService,
} from "../../../src/api/gen/etcdserverpb.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import { writeOldMembers } from "../../support/harness/old-members.ts";
import {
  etcdxCommand,
  genuineCommand,
  type ServerCommand,
} from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { runEtcdx } from "../etcdx-process.ts";

const [etcdx, etcd] = [etcdxCommand(), genuineCommand() as ServerCommand];
/** The positions of the members. */
const [ARCHIVING, THREADED, UPSTREAM] = [0, 1, 2];
const ALL = { key: Buffer.from("/"), rangeEnd: Buffer.from("0") };
const KEYS = 40;

function startBelow(edge: number, directory: string): Promise<TestCluster> {
  const flags = [
    [
      "--client-threads=0",
      `--backup-dir=${directory}/backups`,
      "--archive",
      "--archive-interval=1s",
    ],
    ["--client-threads=2"],
  ];
  const counters = { revision: edge - 150, index: edge - 100, term: edge - 2 };
  return TestCluster.start([etcdx, etcdx, etcd], directory, {
    args: ["--snapshot-count=100", "--snapshot-catchup-entries=50", "--log-level=info"],
    argsOf: (at) => flags[at] ?? [],
    prepare: (members) => writeOldMembers(members, directory, counters),
  });
}

/** The key index holds small values itself, and refers to large ones by their revision. */
function put(cluster: TestCluster, at: number, count: number): Promise<void> {
  return cluster.ask(at, async (client) => {
    for (let n = 0; n < count; n++) {
      const value = Buffer.alloc(n % 3 === 0 ? 3000 : 20, `${at}.${n} `);
      await client.unary(KVService.put, { key: Buffer.from(`/${n % KEYS}`), value });
    }
  });
}

async function list(client: GrpcClient, options: object = {}) {
  return (await client.unary(KVService.range, { ...ALL, ...options })).kvs;
}

async function events(client: GrpcClient, range: object, startRevision: number, count: number) {
  const watch = client.bidi(WatchService.watch).on("error", () => {});
  const seen: unknown[] = [];
  watch.on("data", (response: WatchResponse) => seen.push(...response.events));
  watch.write({ createRequest: { ...range, startRevision, prevKv: true } });
  await expect.poll(() => seen.length).toBeGreaterThanOrEqual(count);
  watch.cancel();
  return seen.slice(0, count);
}

async function readsAround(edge: number, client: GrpcClient) {
  const lists = [
    ...[edge - 1, edge, edge + 1, 0].map((revision) => ({ revision })),
    ...[{ minModRevision: edge }, { maxModRevision: edge }, { sortTarget: 3, sortOrder: 2 }].map(
      (options) => ({ ...options, revision: edge + 20 }),
    ),
  ];
  const key = Buffer.from("/1");
  const isNewer = async (modRevision: number) =>
    (await client.unary(KVService.txn, { compare: [{ key, target: 2, result: 1, modRevision }] }))
      .succeeded;
  return {
    lists: await Promise.all(lists.map((options) => list(client, options))),
    compares: await Promise.all([1000, edge - 1, edge + 1000].map(isNewer)),
    ofPrefix: await events(client, ALL, edge - 50, 100),
    ofKey: await events(client, { key }, edge - 100, 6),
  };
}

async function run(...words: string[]): Promise<void> {
  const { status, stderr } = await runEtcdx(words);
  expect(status, stderr).toBe(0);
}

async function listOfDirectory(command: ServerCommand, dataDir: string) {
  const server = await ServerProcess.start(command, { dataDir, args: ["--force-new-cluster"] });
  onTestFinished(() => server.dispose());
  const client = new GrpcClient(server.endpoint);
  return list(client).finally(() => client.close());
}

test.each([31, 32])("a cluster with etcd passes 2^%i", async (bits) => {
  const [edge, directory] = [2 ** bits, tempDir()];
  const cluster = await startBelow(edge, directory);
  onTestFinished(() => cluster.dispose());
  await cluster.member(ARCHIVING).process?.logged("made a backup");
  const before = await cluster.status(ARCHIVING);
  expect(before.header?.revision).toBe(edge - 150);
  expect(before.raftIndex).toBeLessThan(edge);
  for (const at of [THREADED, UPSTREAM, ARCHIVING]) {
    await cluster.lead(at);
    await put(cluster, at, 100);
  }
  const { header, raftIndex, raftTerm } = await cluster.status(ARCHIVING);
  expect(header?.revision).toBe(edge + 150);
  for (const counter of [raftIndex, raftTerm]) expect(counter).toBeGreaterThan(edge);
  const expected = await cluster.ask(UPSTREAM, (client) => readsAround(edge, client));
  for (const at of [ARCHIVING, THREADED])
    expect(await cluster.ask(at, (client) => readsAround(edge, client))).toEqual(expected);

  const earlier = await cluster.ask(UPSTREAM, (client) => list(client, { revision: edge + 5 }));
  expect(earlier).toHaveLength(KEYS);
  await cluster.ask(ARCHIVING, async (client) => {
    await client.unary(KVService.deleteRange, { ...ALL, key: Buffer.from("/2") });
    await client.unary(KVService.compact, { revision: edge + 20, physical: true });
    await client.unary(MaintenanceService.defragment, {});
  });
  await cluster.sameHash();

  // Each member crashes, and falls so far behind that it needs a Raft snapshot from another leader.
  for (const [leader, at] of [
    [ARCHIVING, THREADED],
    [THREADED, UPSTREAM],
    [UPSTREAM, ARCHIVING],
  ] as const) {
    await cluster.lead(leader);
    await cluster.kill(at);
    await put(cluster, leader, 300);
    const restarted = await cluster.run(at);
    await expect.poll(() => restarted.log).toContain("applied snapshot");
    await cluster.sameHash();
  }

  const last = await cluster.ask(UPSTREAM, list);
  await cluster.kill(ARCHIVING, "SIGTERM");
  const [exported, restored] = [join(directory, "exported"), join(directory, "restored")];
  await run("util", "export", "--data-dir", cluster.member(ARCHIVING).dataDir, "--to", exported);
  expect(await listOfDirectory(etcd, exported)).toEqual(last);
  await run(
    "util",
    "snapshot",
    "restore",
    `--from=${directory}/backups`,
    `--to=${edge + 5}`,
    `--data-dir=${restored}`,
  );
  expect(await listOfDirectory(etcdx, restored)).toEqual(earlier);
});
