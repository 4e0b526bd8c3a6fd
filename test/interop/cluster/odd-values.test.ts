// SPDX-License-Identifier: Apache-2.0
// @module-tag consensus
//
// Random requests with odd and very long values in every field go through an etcd member of a mixed
// cluster. ODD_VALUES_REQUESTS sets their number for each release of etcd, and ODD_VALUES_SEED chooses others.

import { createHash } from "node:crypto";
import { writeFileSync } from "node:fs";
import { expect, onTestFailed, test, vi } from "vitest";
import { Role, User } from "../../../src/api/gen/authpb.ts";
import {
  AlarmRequest_AlarmAction as AlarmAction,
  AlarmRequest,
  AlarmType,
  AuthRoleAddRequest,
  AuthService,
  ClusterService,
  KVService,
  LeaseService,
  MaintenanceService,
  TxnRequest,
} from "../../../src/api/gen/etcdserverpb.ts";
import { GrpcCode } from "../../../src/api/rpc-errors.ts";
import { encodeText } from "../../../src/base/byte-text.ts";
import { WireReader } from "../../../src/base/wire-reader.ts";
import { WireWriter } from "../../../src/base/wire-writer.ts";
import { operationsIn } from "../../../src/core/apply/index.ts";
import { BoltReader } from "../../../src/core/bolt/index.ts";
import { NodeDisk } from "../../../src/platform/node-disk.ts";
import type { CallOptions, GrpcClient } from "../../support/harness/grpc-client.ts";
import { nestedIn } from "../../support/harness/nested-txn.ts";
import { SeededRandom } from "../../support/harness/seeded-random.ts";
import {
  etcdxCommand,
  genuineCommand,
  olderCommands,
} from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { call, type RandomCall, RandomRequests } from "../clients/random-requests.ts";
import { runEtcdx } from "../etcdx-process.ts";
import { replaceInPlace } from "../member-swap.ts";
import { logIn, mixedCluster, PASSWORD } from "../mixed-cluster.ts";
import { OddValues } from "./odd-values.ts";

const REQUESTS = Number(process.env["ODD_VALUES_REQUESTS"] ?? 2000);
const SEED = Number(process.env["ODD_VALUES_SEED"] ?? 1);
const REQUESTS_PER_ROUND = 1000;
const CONCURRENT = 50;
const FLAGS = ["--unsafe-no-fsync", "--log-level=error", "--max-txn-ops=20000"];
const EVERYTHING = { key: "\0", rangeEnd: "\0" };
/** A member has exited or hangs. */
const FATAL_CODES: readonly number[] = [GrpcCode.unavailable, GrpcCode.deadlineExceeded];
/** Reads make no entry. */
const READS = /\/(Range|HashKV|LeaseTimeToLive|LeaseLeases)$/;

type Encoded = { readonly method: RandomCall["method"]; readonly bytes: Uint8Array };
type AlarmFilter = (type: AlarmType) => boolean;

class RawTextWriter extends WireWriter {
  override string(value: string): void {
    this.bytes(encodeText(value));
  }
}

/** Strings may have bytes that are not UTF-8, as `ByteText`. */
function encoded({ method, request }: RandomCall): Encoded {
  const writer = new RawTextWriter();
  method.request.write(request, writer);
  return { method, bytes: writer.copy() };
}

/** Resolves to the encoded response; undefined if the request was rejected. */
async function send(client: GrpcClient, { method, bytes }: Encoded, options: CallOptions = {}) {
  const request = { ...method.request, encode: () => bytes };
  const response = { ...method.response, decode: (message: Uint8Array) => message };
  try {
    return (await client.unary({ ...method, request, response }, {}, options)) as Uint8Array;
  } catch (cause) {
    if (!FATAL_CODES.includes((cause as { code: number }).code)) return undefined;
    throw new Error(`${method.path} ${Buffer.from(bytes).toString("hex", 0, 500)}`, { cause });
  }
}

function administration(random: SeededRandom, requests: RandomRequests): RandomCall {
  if (random.chance(30)) return requests.rightsChange(["u1"], ["r1"]);
  const [name, role] = ["u1", "r1"];
  return random.pick([
    call(AuthService.userAdd, { name, options: { noPassword: random.chance(70) } }),
    call(AuthService.userChangePassword, { name }),
    call(AuthService.userDelete, { name }),
    call(AuthService.userGet, { name }),
    call(AuthService.userList, {}),
    call(AuthService.authenticate, { name }),
    call(AuthService.authStatus, {}),
    call(AuthService.roleAdd, { name: role }),
    call(AuthService.roleGet, { role }),
    call(AuthService.roleDelete, { role }),
    call(MaintenanceService.alarm, { action: random.intBelow(3), alarm: 1 + random.intBelow(2) }),
    call(KVService.compact, { revision: 1 }),
  ]);
}

/** Whether etcd itself exits over the request, or docs/migration.md lists it. */
function isExcluded({ method, bytes }: Encoded, raisesAlarm: AlarmFilter): boolean {
  const reader = WireReader.lenient(bytes);
  if (/\/(UserAdd|RoleAdd)$/.test(method.path))
    return encodeText(AuthRoleAddRequest.read(reader).name).length > 32_768;
  if (method.path === MaintenanceService.alarm.path) {
    const { action, alarm } = AlarmRequest.read(reader);
    if (action === AlarmAction.ACTIVATE) return !raisesAlarm(alarm);
    return action !== AlarmAction.GET && action !== AlarmAction.DEACTIVATE;
  }
  if (method.path !== KVService.txn.path) return READS.test(method.path);
  const txn = TxnRequest.read(reader);
  const all = operationsIn(txn);
  const deletes = all.flatMap(({ requestDeleteRange }) => requestDeleteRange ?? []);
  const puts = all.flatMap(({ requestPut }) => requestPut ?? []);
  return (
    [...txn.success, ...txn.failure].some(({ requestRange }) => requestRange?.revision) ||
    all.some(({ requestRange }) => (requestRange?.sortTarget ?? 0) >>> 0 > 4) ||
    (puts.length > 0 && deletes.some(({ rangeEnd }) => Buffer.of(0).equals(rangeEnd))) ||
    (deletes.length > 0 && puts.some(({ ignoreValue, ignoreLease }) => ignoreValue || ignoreLease))
  );
}

function* oddCalls(
  random: SeededRandom,
  requests: RandomRequests,
  raisesAlarm: AlarmFilter,
): Generator<Encoded, never> {
  const odd = new OddValues(random);
  for (;;) {
    const isAdministration = random.chance(30);
    const { method, bytes } = encoded(
      isAdministration ? administration(random, requests) : requests.next(),
    );
    const percent = isAdministration ? 50 : method.path === KVService.txn.path ? 4 : 20;
    const next = { method, bytes: odd.into(method.request.typeName, bytes, percent) };
    if (!isExcluded(next, raisesAlarm)) yield next;
  }
}

/** The hash of the keys, and the other rows of the member's snapshot, without the unknown fields that etcd keeps. */
async function stateAt(client: GrpcClient, path: string) {
  const { header } = await client.unary(KVService.range, { key: "any" });
  const { hash } = await client.unary(MaintenanceService.hashKV, {});
  const blobs: Uint8Array[] = [];
  for await (const { blob } of client.serverStream(MaintenanceService.snapshot, {}))
    blobs.push(blob);
  writeFileSync(path, Buffer.concat(blobs));
  const file = new NodeDisk().open(path, "read");
  const rows: string[] = [];
  for (const bucket of ["auth", "authUsers", "authRoles", "lease", "alarm"]) {
    const cursor = new BoltReader(file).bucket(bucket)?.cursor();
    for (let found = cursor?.first(); cursor && found; found = cursor.next()) {
      const [key, value] = [Buffer.from(cursor.key), Buffer.from(cursor.value)];
      const row = { authUsers: User, authRoles: Role }[bucket]?.read(WireReader.lenient(value));
      const digest = createHash("md5")
        .update(key)
        .update(row ? JSON.stringify(row) : value);
      rows.push(`${bucket} ${key.toString("hex", 0, 20)} ${key.length} ${digest.digest("hex")}`);
    }
  }
  file.close();
  return { revision: header?.revision ?? 0, hash, rows };
}

/** Short leases may expire between the two readings. */
function sameState(own: GrpcClient, other: GrpcClient, path: string) {
  const compare = async () => {
    const state = await stateAt(other, path);
    expect(await stateAt(own, path)).toEqual(state);
    return state;
  };
  return vi.waitFor(compare, { timeout: 30_000 });
}

async function addRoot(client: GrpcClient, name: string): Promise<void> {
  await send(client, encoded(call(AuthService.userAdd, { name, password: PASSWORD })));
  await send(client, encoded(call(AuthService.userGrantRole, { user: name, role: "root" })));
}

const current = [olderCommands(), genuineCommand() ?? []].flat();

test.for(current)(
  "etcdx applies what $name has committed",
  { timeout: 180_000 + 20 * REQUESTS },
  async (etcd) => {
    const { cluster, clients } = await mixedCluster(etcd, FLAGS);
    const [own, other] = clients;
    const { processes } = cluster;
    onTestFailed(() => {
      for (const { command, log } of processes) console.error(command.name, log.slice(-4000));
    });
    const path = `${tempDir()}/snapshot.db`;
    const random = new SeededRandom(SEED);
    const requests = new RandomRequests(random, 12);
    await addRoot(other, "root");
    let succeeded = 0;
    for (let round = 0; round < REQUESTS / REQUESTS_PER_ROUND; round++) {
      // As the leader, etcdx also checks the proposals that etcd forwards.
      await cluster.lead(round % 2 === 0 ? 1 : 0);
      const hasAuth = round % 3 === 1;
      if (hasAuth) await other.unary(AuthService.authEnable, {});
      const root = hasAuth ? await logIn(other, "root") : {};
      // etcd 3.5 exits over an unknown type of alarm, enforces only one of two types, and checks few
      // permissions during an alarm (docs/migration.md).
      const onlyAlarm = [AlarmType.NOSPACE, undefined, AlarmType.CORRUPT][round % 3];
      const raisesAlarm: AlarmFilter = (type) => etcd.name !== "etcd 3.5" || type === onlyAlarm;
      const calls = oddCalls(random, requests, raisesAlarm);
      for (let sent = 0; sent < REQUESTS_PER_ROUND; sent += CONCURRENT) {
        const sendNext = () => send(other, calls.next().value, random.chance(90) ? root : {});
        const results = await Promise.all(Array.from({ length: CONCURRENT }, sendNext));
        succeeded += results.filter(Boolean).length;
        for (const alarm of (await other.unary(MaintenanceService.alarm, {}, root)).alarms)
          await other.unary(
            MaintenanceService.alarm,
            { ...alarm, action: AlarmAction.DEACTIVATE },
            root,
          );
        const { header } = await other.unary(KVService.put, { key: "last" }, root);
        requests.revision = header?.revision ?? 0;
      }
      if (hasAuth) await other.unary(AuthService.authDisable, {}, root);
      await sameState(own, other, path);
      const { header } = await other.unary(KVService.deleteRange, EVERYTHING);
      await other.unary(KVService.compact, { revision: header?.revision, physical: true });
    }
    expect(succeeded).toBeGreaterThan(REQUESTS / 4);
    await cluster.kill(0);
    await cluster.run(0);
    await cluster.ask(0, (restarted) => sameState(restarted, other, path));
    expect(cluster.processes.map(({ hasExited }) => hasExited)).toEqual([false, false, false]);
  },
);

test.for(current)("etcdx applies deep transactions and odd members of $name", async (etcd) => {
  const { cluster, clients, sameState } = await mixedCluster(etcd, [
    ...FLAGS,
    "--strict-reconfig-check=false",
  ]);
  const [own, other] = clients;
  await other.unary(LeaseService.leaseGrant, { ID: 1n, TTL: 600 });
  const put = TxnRequest.encode({ success: [{ requestPut: { key: "deep", lease: 1n } }] });
  await send(other, { ...call(KVService.txn, {}), bytes: nestedIn(3000, put) });
  expect((await sameState()).kvs).toHaveLength(1);
  const urls = [
    ...["http://127.0.0.1:99999", "http://127.0.0.1:", "https://[::1%25lo]:1", "unixs://none:0"],
    ...["http://127.0.0.1:1?jos\udce9<", `http://u:p@127.0.0.1:1#${"n".repeat(100_000)}`],
  ];
  const membersAt = async (client: GrpcClient) => {
    const response = await send(
      client,
      encoded(call(ClusterService.memberList, { linearizable: true })),
    );
    return ClusterService.memberList.response.decode(response ?? Buffer.of()).members;
  };
  let added = 0;
  for (const url of urls) {
    await send(
      other,
      encoded(call(ClusterService.memberAdd, { peerURLs: [url], isLearner: true })),
    );
    const members = await membersAt(other);
    expect(await membersAt(own)).toEqual(members);
    const learner = members.find(({ isLearner }) => isLearner);
    if (learner === undefined) continue;
    added++;
    await other.unary(ClusterService.memberRemove, { ID: learner.ID });
  }
  expect(added).toBeGreaterThan(3);
  await sameState();
  expect(cluster.processes.map(({ hasExited }) => hasExited)).toEqual([false, false, false]);
});

test.for(olderCommands())(
  "odd names survive a migration from $name, and a rollback",
  async (etcd) => {
    const { cluster, clients } = await mixedCluster(etcd, FLAGS);
    const [own, other] = clients;
    const [latin1, long] = ["jos\udce9", "n".repeat(2000)];
    await addRoot(other, "root");
    for (const name of [latin1, long, `${long}a`, `${long}b`]) {
      await addRoot(other, name);
      await send(other, encoded(call(AuthService.roleAdd, { name })));
      await send(other, encoded(call(AuthService.userGrantRole, { user: name, role: name })));
    }
    expect((await own.unary(AuthService.roleList, {})).roles.slice(0, 2)).toEqual([
      "jos\\xe9",
      long,
    ]);
    const listed = await runEtcdx(["ctl", "role", "list", `--endpoints=${cluster.endpoints[1]}`]);
    expect([listed.status, listed.stdout.slice(0, 3)]).toEqual([0, "jos"]);
    for (const add of [AuthService.roleAdd, AuthService.userAdd])
      await expect(
        own.unary(add as typeof AuthService.roleAdd, { name: `${long}c` }),
      ).rejects.toThrow("must not exceed 1978");

    // The entry of this put names its user, whom etcd must recognize.
    await other.unary(AuthService.authEnable, {});
    const login = await send(
      other,
      encoded(call(AuthService.authenticate, { name: latin1, password: PASSWORD })),
    );
    const { token } = AuthService.authenticate.response.decode(login ?? Buffer.of());
    await own.unary(KVService.range, { key: "k" }, await logIn(own, "root"));
    await own.unary(KVService.put, { key: "k" }, { metadata: { token } });
    await other.unary(AuthService.authDisable, {}, { metadata: { token } });

    await replaceInPlace(cluster, 2, etcdxCommand());
    await cluster.kill(0, "SIGTERM");
    const member = cluster.member(0);
    const [from, to] = [member.dataDir, `${member.dataDir}-back`];
    const version = `--storage-version=${etcd.name.slice(-3)}`;
    for (const words of [
      ["check", `--data-dir=${from}`],
      ["export", `--data-dir=${from}`, `--to=${to}`, version],
    ]) {
      const { status, stdout, stderr } = await runEtcdx(["util", ...words]);
      expect(status, stdout + stderr).toBe(0);
    }
    Object.assign(member, { dataDir: to, command: etcd });
    await cluster.run(0);
    for (const at of [0, 2])
      await cluster.ask(at, (client) => sameState(client, other, `${tempDir()}/snapshot.db`));
  },
);
