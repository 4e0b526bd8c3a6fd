// SPDX-License-Identifier: Apache-2.0
// @module-tag consensus
//
// Restored members agree on a new history (ADR 126), with real processes.

import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { revisionAfterRestore } from "../../../src/base/revision-key.ts";
import { restoreProgram } from "../../../src/commands/restore/command.ts";
import { utilProgram } from "../../../src/commands/util/index.ts";
import { type ClusterMember, JOINING, TestCluster } from "../../support/harness/cluster.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import {
  asShipped,
  calledEtcd,
  genuineCommand,
  type ServerCommand,
} from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { runOwn } from "../commands/run-ctl.ts";
import { ownServer, put, storedKeys } from "./members.ts";

/** At revision 35. */
const SNAPSHOT = join(import.meta.dirname, "../../support/fixtures/etcd-3.7.1/snapshot.db");
const LONG = { timeout: 300_000 };
const ETCD = genuineCommand() as ServerCommand;
const hasEtcd = orLeftOut(ETCD !== undefined, "genuine etcd is not built");
const OWN = ownServer();

async function restore(members: readonly ClusterMember[], at: number, ...words: string[]) {
  const { name, dataDir, peerUrl } = members[at] ?? expect.unreachable();
  const list = members.map((each) => `${each.name}=${each.peerUrl}`).join();
  rmSync(dataDir, { recursive: true, force: true });
  const { code, stderr } = await runOwn(utilProgram, [
    ...["snapshot", "restore", ...words, `--name=${name}`, `--data-dir=${dataDir}`],
    ...[`--initial-cluster=${list}`, `--initial-advertise-peer-urls=${peerUrl}`],
  ]);
  expect(code, stderr).toBe(0);
}

/** Three members that have no data, and do not run. */
async function unstarted(...commands: ServerCommand[]): Promise<TestCluster> {
  const cluster = await TestCluster.start(commands, tempDir(), { absent: [0, 1, 2] });
  onTestFinished(() => cluster.dispose());
  return cluster;
}

const run = (cluster: TestCluster, ...positions: number[]) =>
  Promise.all(positions.map((at) => cluster.run(at)));

async function stateOf(cluster: TestCluster, at: number) {
  const keys = await cluster.ask(at, storedKeys);
  const { clusterId, revision = 0 } = (await cluster.status(at)).header ?? {};
  return { clusterId, revision, hasWrite: keys.has("written") };
}

test.for([
  ["etcdx", OWN],
  ["etcd", calledEtcd(ownServer())],
] as const)("a second restore begins a new history, as %s", LONG, async ([, command]) => {
  const cluster = await unstarted(command, command, command);
  for (const at of [0, 1, 2]) await restore(cluster.members, at, SNAPSHOT);
  const earliest = revisionAfterRestore(0, Date.now());
  await run(cluster, 0, 1, 2);
  await cluster.ask(0, (client) => put(client, "written"));
  await cluster.sameHash();
  const first = await stateOf(cluster, 2);
  expect(first.revision).toBeGreaterThan(earliest);
  expect(first.revision).toBeLessThan(revisionAfterRestore(0, Date.now()));

  // One member at a time, while the others run.
  await cluster.kill(0);
  await restore(cluster.members, 0, SNAPSHOT);
  await cluster.begin(0);
  await cluster.member(0).process?.logged("restore those members too");
  await cluster.kill(0);
  await cluster.kill(1);
  await restore(cluster.members, 1, SNAPSHOT);
  await run(cluster, 0, 1);
  const second = await stateOf(cluster, 0);
  expect(second.hasWrite).toBe(false);
  expect(second.clusterId).not.toBe(first.clusterId);
  expect(second.revision).toBeGreaterThan(first.revision);
  const read = (revision: number) =>
    cluster.ask(1, (client) => client.unary(KVService.range, { key: Buffer.of(0), revision }));
  await expect(read(first.revision)).rejects.toThrow("compacted");
  await read(35);
  await cluster.member(0).process?.logged("refused a member: cluster ID mismatch");

  await cluster.kill(2);
  await restore(cluster.members, 2, SNAPSHOT);
  await cluster.run(2);
  expect(await stateOf(cluster, 2)).toEqual(second);
  await cluster.sameHash();
  await Promise.all([0, 1, 2].map((at) => cluster.kill(at)));
  await run(cluster, 1, 2);
  expect(await stateOf(cluster, 2)).toEqual(second);
});

test("an explicit bump is exact, and an empty member rejoins", LONG, async () => {
  const cluster = await unstarted(OWN, OWN, asShipped(OWN));
  for (const at of [0, 1]) await restore(cluster.members, at, SNAPSHOT, "--bump-revision=100");
  await run(cluster, 0, 1, 2);
  await cluster.sameHash();
  expect((await stateOf(cluster, 2)).revision).toBe(135);
});

test.runIf(hasEtcd)("a member adopts the history that etcd has started", LONG, async () => {
  const cluster = await unstarted(ETCD, ETCD, OWN);
  for (const at of [0, 1]) await restore(cluster.members, at, SNAPSHOT, "--format=go");
  await restore(cluster.members, 2, SNAPSHOT, "--mark-compacted");
  await run(cluster, 0, 1, 2);
  await cluster.sameHash();
  expect((await stateOf(cluster, 2)).revision).toBe(1_000_000_035);
});

test("members that have replaced the first one accept each other", LONG, async () => {
  const cluster = await TestCluster.start([OWN], tempDir());
  onTestFinished(() => cluster.dispose());
  const grow = async (): Promise<void> => {
    const at = await cluster.whenHealthy(() => cluster.announce(OWN));
    await cluster.begin(at, JOINING);
    await cluster.sameHash();
  };
  await grow();
  await grow();
  await cluster.whenHealthy(() => cluster.remove(0, 1));
  await grow();
  // A member is judged only when it connects.
  await cluster.kill(2);
  await cluster.kill(0, "SIGTERM");
  await cluster.run(0);
  await cluster.ask(0, (client) => put(client, "written"));
});

test("members whose archives end at different entries restore one state", LONG, async () => {
  const parent = tempDir();
  const cluster = await TestCluster.start([OWN, OWN, OWN], parent, {
    argsOf: (at) => [
      `--backup-dir=${join(parent, `backups${at}`)}`,
      "--archive",
      "--log-level=info",
    ],
  });
  onTestFinished(() => cluster.dispose());
  for (const server of cluster.processes) await server.logged("made a backup");
  await cluster.lead(0);
  await cluster.ask(0, (client) => put(client, "written"));
  await cluster.sameHash();
  const { revision } = await stateOf(cluster, 0);
  // Each stop adds an election, and the last member also has another write.
  await cluster.kill(0, "SIGTERM");
  await cluster.ask(2, (client) => put(client, "later"));
  await cluster.sameHash();
  for (const at of [1, 2]) await cluster.kill(at, "SIGTERM");

  const restoreOwn = async (at: number, ...words: string[]) => {
    const { name, dataDir, peerUrl } = cluster.member(at);
    const config = {
      ...{ name, "data-dir": dataDir, "backup-dir": join(parent, `backups${at}`) },
      "initial-advertise-peer-urls": peerUrl,
      "initial-cluster": cluster.members.map((each) => `${each.name}=${each.peerUrl}`).join(),
    };
    const file = join(parent, `${name}.yml`);
    writeFileSync(file, JSON.stringify(config));
    const result = await runOwn(restoreProgram, ["restore", `--config-file=${file}`, ...words]);
    expect(result.code, result.stderr).toBe(0);
    return result.stdout;
  };
  expect(await restoreOwn(0, "--yes")).toContain(`Each must print revision ${revision}.`);
  expect(await restoreOwn(1, "--yes")).toContain(`Each must print revision ${revision + 1}.`);
  for (const at of [0, 1]) await cluster.begin(at);
  await cluster.member(1).process?.logged(`etcdx restore --config-file FILE --to ${revision} `);
  await cluster.kill(1);
  for (const at of [1, 2]) await restoreOwn(at, "--yes", `--to=${revision}`);
  await run(cluster, 1, 2);
  await cluster.sameHash();
  expect([...(await cluster.ask(0, storedKeys))]).toEqual(["written"]);
});
