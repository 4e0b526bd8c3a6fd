// SPDX-License-Identifier: Apache-2.0
// @module-tag consensus
//
// Entries that etcdx composes must have the same effect on every version of etcd, also on members
// where no client waits for them. All requests here go to the one member of etcdx, which leads.

import { expect, onTestFinished, test } from "vitest";
import {
  AuthService,
  ClusterService,
  KVService,
  LeaseService,
  MaintenanceService,
} from "../../../src/api/gen/etcdserverpb.ts";
import { ElectionService } from "../../../src/api/gen/v3electionpb.ts";
import { LockService } from "../../../src/api/gen/v3lockpb.ts";
import { utilProgram } from "../../../src/commands/util/index.ts";
import { Etcd } from "../../../src/library/client.ts";
import { runOwn } from "../../integration/commands/run-ctl.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import {
  etcdxCommand,
  olderCommands,
  oldestCommands,
  type ServerCommand,
} from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

const bytes = (text: string): Buffer => Buffer.from(text);
const PREFIX = { key: bytes("a/"), rangeEnd: bytes("a0") };
const OLDER = [...oldestCommands(), ...olderCommands()];

async function mixed(older: ServerCommand, ...ownFlags: readonly string[]) {
  const cluster = await TestCluster.start([etcdxCommand(), older, older], tempDir(), {
    argsOf: (at) => (at === 0 ? ownFlags : []),
  });
  onTestFinished(() => cluster.dispose());
  await cluster.lead(0);
  const client = new GrpcClient(cluster.endpoints[0] ?? "");
  onTestFinished(() => client.close());
  /** The value that all members agree on, once they do. */
  const agreed = async <T>(read: (member: GrpcClient) => Promise<T>): Promise<T> => {
    await cluster.sameHash();
    const [own, ...others] = await Promise.all([0, 1, 2].map((at) => cluster.ask(at, read)));
    expect(others).toEqual([own, own]);
    return own as T;
  };
  const count = (): Promise<number> =>
    agreed(
      async (each) => (await each.unary(KVService.range, { ...PREFIX, countOnly: true })).count,
    );
  return { cluster, client, agreed, count };
}

test.each(OLDER)("$name: a delete above the memory limit runs on no member", async (older) => {
  const { client, count } = await mixed(older, "--memory-limit=128MiB");
  for (let first = 0; first < 4000; first += 100) {
    const key = (at: number): Buffer => bytes(`a/${first + at}`.padEnd(1500, "k"));
    const success = Array.from({ length: 100 }, (_, at) => ({ requestPut: { key: key(at) } }));
    await client.unary(KVService.txn, { success });
  }
  const key = bytes("created");
  const compare = [{ key, version: 0 }];
  const txn = {
    compare,
    success: [{ requestPut: { key } }],
    failure: [{ requestDeleteRange: PREFIX }],
  };
  expect(await client.unary(KVService.txn, txn)).toMatchObject({ succeeded: true });
  await expect(client.unary(KVService.txn, txn)).rejects.toThrow("nothing was deleted");
  expect(await count()).toBe(4000);
});

test.each(OLDER)("$name: leases, locks, elections and compactions", async (older) => {
  const { client, agreed, count } = await mixed(older, "--auto-compaction-retention=1s");
  const { ID: lease } = await client.unary(LeaseService.leaseGrant, { TTL: 600 });
  const { key } = await client.unary(LockService.lock, { name: bytes("a/lock"), lease });
  const campaign = { name: bytes("a/election"), lease, value: bytes("1") };
  const { leader } = await client.unary(ElectionService.campaign, campaign);
  await client.unary(ElectionService.proclaim, { leader, value: bytes("2") });
  expect(await count()).toBe(2);
  await client.unary(ElectionService.resign, { leader });
  await client.unary(LockService.unlock, { key });
  const short = await client.unary(LeaseService.leaseGrant, { TTL: 3 });
  await client.unary(KVService.put, { key: bytes("a/expires"), lease: short.ID });
  await expect.poll(count).toBe(0);
  expect(
    await agreed(async (each) => (await each.unary(LeaseService.leaseLeases, {})).leases),
  ).toEqual([{ ID: lease }]);
  const compacted = () =>
    agreed(async (each) => (await each.unary(MaintenanceService.hashKV, {})).compactRevision);
  await expect.poll(compacted).toBeGreaterThan(1);
});

test.each(OLDER)("$name: alarms, members and the cluster version", async (older) => {
  const { cluster, client, agreed } = await mixed(older, "--quota-backend-bytes=2000000");
  const alarms = () =>
    agreed(async (each) => (await each.unary(MaintenanceService.alarm, {})).alarms.length);
  // Small values fill the store to above 90 % of the quota. Below that, the member would disarm the alarm.
  const put = () =>
    client.unary(KVService.put, { key: bytes("a/"), value: new Uint8Array(50_000) });
  await expect(async () => {
    for (let puts = 0; puts < 100; puts++) await put();
  }).rejects.toThrow("database space exceeded");
  await expect.poll(alarms).toBe(1);
  const { header } = await client.unary(KVService.deleteRange, PREFIX);
  await client.unary(KVService.compact, { revision: header?.revision ?? 0, physical: true });
  // The member disarms its own alarm.
  await expect.poll(alarms).toBe(0);

  const add = () => client.unary(ClusterService.memberAdd, { peerURLs: ["http://127.0.0.1:1"] });
  const ID = (await cluster.whenHealthy(add)).member?.ID ?? 0n;
  await client.unary(ClusterService.memberUpdate, { ID, peerURLs: ["http://127.0.0.1:2"] });
  // Until it has caught up, only etcd lists the new voter as a learner.
  const members = () =>
    agreed(async (each) =>
      (await each.unary(ClusterService.memberList, {})).members.map((member) => ({
        ...member,
        isLearner: false,
      })),
    );
  expect(await members()).toContainEqual(
    expect.objectContaining({ ID, peerURLs: ["http://127.0.0.1:2"] }),
  );
  await client.unary(ClusterService.memberRemove, { ID });
  expect(await members()).toHaveLength(3);
  for (const at of [0, 1, 2]) {
    const version = async () => (await cluster.versions(at))["etcdcluster"];
    await expect.poll(version).toBe(`${/3\.\d/.exec(older.name)?.[0]}.0`);
  }
});

test.each(OLDER)("$name: a removal tests the disks with the member's attributes", async (older) => {
  const { cluster, client } = await mixed(older);
  const [ID, { members }] = [
    await cluster.id(2),
    await client.unary(ClusterService.memberList, {}),
  ];
  await cluster.sameHash();
  const { raftIndex } = await client.unary(MaintenanceService.status, {});
  await cluster.whenHealthy(() => client.unary(ClusterService.memberRemove, { ID }));
  for (const at of [0, 1]) {
    const list = await cluster.ask(at, (each) =>
      each.unary(ClusterService.memberList, { linearizable: true }),
    );
    expect(list.members).toEqual(members.filter((member) => member.ID !== ID));
  }
  await cluster.kill(0);
  const dump = [
    "wal",
    "dump",
    `--data-dir=${cluster.member(0).dataDir}`,
    `--from=${raftIndex + 1}`,
  ];
  const { stdout } = await runOwn(utilProgram, dump);
  expect(stdout).toContain(cluster.endpoints[0]);
  // etcd's robustness suite exits at such an entry.
  expect(stdout).not.toContain("alarm");
});

test.each(OLDER)("$name: passwords, logins, and an expiry with authentication", async (older) => {
  const { cluster, client } = await mixed(older, "--bcrypt-cost=4");
  await client.unary(AuthService.userAdd, { name: "root", password: "first" });
  await client.unary(AuthService.userChangePassword, { name: "root", password: "second" });
  await client.unary(AuthService.userGrantRole, { user: "root", role: "root" });
  await client.unary(AuthService.authEnable, {});
  const login = { user: "root", password: "second" };
  await using own = new Etcd(cluster.endpoints[0], login);
  const granted = await own.client.call(LeaseService.leaseGrant, { TTL: 3 });
  await own.client.call(KVService.put, { key: bytes("a/expires"), lease: granted.ID });
  await own.put("a/stays", "1");
  for (const endpoint of cluster.endpoints) {
    await using each = new Etcd(endpoint, login);
    await expect.poll(() => each.count({ prefix: "a/" })).toBe(1);
  }
  await own.auth.disable();
  await cluster.sameHash();
});
