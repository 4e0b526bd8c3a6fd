// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { once } from "node:events";
import { readFileSync, statSync } from "node:fs";
import { expect, test } from "vitest";
import {
  AuthService as Auth,
  ClusterService as Cluster,
  KVService as Kv,
  LeaseService as Lease,
  MaintenanceService as Maintenance,
  WatchService as Watch,
} from "../../../src/api/gen/etcdserverpb.ts";
import { LockService } from "../../../src/api/gen/v3lockpb.ts";
import { utilProgram } from "../../../src/commands/util/index.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { isThorough } from "../../support/harness/thorough.ts";
import { runOwn } from "../commands/run-ctl.ts";
import { startAudited } from "./audited-member.ts";

const SECRET = "hunter2";
const address = expect.stringMatching(/^127\.0\.0\.1:\d+$/);
const put = (key: string, lease = 0n) => ({ requestPut: { key, value: SECRET, lease } });
const ignore = (): void => {};

test.each(isThorough ? [0, 4] : [0])(
  "--audit-log records writes, with %i threads",
  async (threads) => {
    const member = await startAudited(`--client-threads=${threads}`);
    const { client, clientUrl, file } = member;
    await client.unary(Kv.put, { key: "/app/a", value: SECRET });
    await fetch(`${clientUrl}/v3/kv/put`, { method: "POST", body: '{"key":"/wo="}' });
    await client.unary(Kv.range, { key: "/app/a" });
    const nested = {
      success: [{ requestDeleteRange: { key: "/app/", rangeEnd: "/app0" } }],
      failure: [put("no")],
    };
    await client.unary(Kv.txn, {
      compare: [{ key: "/app/a", target: 3, value: `${SECRET}!` }],
      success: [put("never")],
      failure: [put('"}\n\u2028\u009b'), { requestTxn: nested }],
    });
    await client.unary(Kv.put, { key: "k", lease: 9n }).catch(ignore);
    await client.unary(Lease.leaseGrant, { ID: 10n, TTL: 60 });
    await client.unary(LockService.lock, { name: "lock", lease: 10n });
    await client.unary(Lease.leaseRevoke, { ID: 10n });
    await client.serverStream(Maintenance.snapshot, {}).toArray();
    const peerURLs = ["http://127.0.0.1:1"];
    await client.unary(Cluster.memberUpdate, { ID: 1n, peerURLs }).catch(ignore);
    const lease = "000000000000000a";
    expect(await member.records()).toMatchObject([
      { op: "put", key: "/app/a", address, revision: 2, result: "ok" },
      { op: "put", key_base64: "/wo=", address, revision: 3 },
      { op: "put", key: '"}\n\u2028\u009b', via: "txn", revision: 4 },
      { op: "delete", key: "/app/", range_end: "/app0", deleted: 1, revision: 4 },
      { op: "put", result: "failed", error: "etcdserver: requested lease not found" },
      { op: "lease.grant", lease, ttl: 60 },
      { op: "put", key: "lock/a", lease, address, revision: 5 },
      { op: "lease.revoke", lease, deleted: 1, revision: 6 },
      { op: "delete", key: "lock/a", via: "lease.revoke", address, revision: 6 },
      { op: "snapshot", address, result: "ok" },
      { op: "member.update", target_member: "1", result: "failed" },
    ]);
    expect(readFileSync(file, "utf8")).toMatch(/^[ -~\n]*$/);
    expect(readFileSync(file, "utf8")).not.toContain(SECRET);
    expect(statSync(file).mode & 0o777).toBe(0o600);
  },
);

test("logins and denials are recorded with their user, and without secrets", async () => {
  const member = await startAudited();
  const { client } = member;
  for (const name of ["root", "alice"])
    await client.unary(Auth.userAdd, { name, password: SECRET });
  await client.unary(Auth.userGrantRole, { user: "root", role: "root" });
  await client.unary(Auth.authEnable, {});
  const login = async (name: string, password = SECRET) => {
    const { token } = await client.unary(Auth.authenticate, { name, password });
    return { metadata: { token } };
  };
  await login("alice", "wrong").catch(ignore);
  await login(SECRET, "alice").catch(ignore);
  const [alice, root] = [await login("alice"), await login("root")];
  await client.unary(Kv.put, { key: "a" }, alice).catch(ignore);
  await client.unary(Kv.range, { key: "b" }, alice).catch(ignore);
  await client.unary(Kv.range, { key: "c" }, { metadata: { token: SECRET } }).catch(ignore);
  await client.unary(Auth.userList, {}, alice).catch(ignore);
  await client.serverStream(Maintenance.snapshot, {}, alice).toArray().catch(ignore);
  const watch = client.bidi(Watch.watch, alice).on("error", ignore);
  watch.write({ createRequest: { key: "d" } });
  await once(watch, "data");
  watch.cancel();
  await client.unary(Kv.range, { key: "allowed" }, root);
  await client.unary(Auth.authDisable, {}, root);
  const records = await member.records();
  const denied = { user: "alice", address, result: "denied" };
  expect(records).toMatchObject([
    { op: "user.add", target_user: "root" },
    { op: "user.add", target_user: "alice" },
    { op: "user.grant-role", target_user: "root", role: "root" },
    { op: "auth.enable", result: "ok" },
    { op: "login", ...denied },
    { op: "login", address, result: "denied" },
    { op: "login", user: "alice", result: "ok" },
    { op: "login", user: "root", result: "ok" },
    { op: "put", key: "a", ...denied },
    { op: "get", key: "b", ...denied },
    { op: "get", key: "c", result: "denied", error: "etcdserver: invalid auth token" },
    { op: "call", method: Auth.userList.path, ...denied },
    { op: "snapshot", ...denied },
    { op: "watch", key: "d", ...denied },
    { op: "auth.disable", user: "root", result: "ok" },
  ]);
  for (const secret of [SECRET, "wrong", alice.metadata.token, root.metadata.token]) {
    expect(JSON.stringify(records)).not.toContain(secret);
  }
});

test("--audit-log-read-prefixes records every way to read them", async () => {
  const member = await startAudited("--audit-log-read-prefixes=/secret/,/other/");
  const { client } = member;
  const get = (key: string) => ({ requestRange: { key } });
  for (const key of ["/secret", "/secret/a", "/secret0"]) await client.unary(Kv.range, { key });
  await client.serverStream(Kv.rangeStream, { key: "/", rangeEnd: "\0" }).toArray();
  await client.unary(Kv.txn, {
    compare: [{ key: "/secret/b", version: 0 }],
    success: [get("/public"), get("/other/c")],
    failure: [get("/secret/never")],
  });
  const watch = client.bidi(Watch.watch).on("error", ignore);
  watch.write({ createRequest: { key: "/secret/d" } });
  await once(watch, "data");
  watch.cancel();
  expect(await member.records()).toMatchObject([
    { op: "get", key: "/secret/a", revision: 1, result: "ok" },
    { op: "get", key: "/", range_end: "\0" },
    { op: "get", key: "/secret/b", via: "txn" },
    { op: "get", key: "/other/c", via: "txn" },
    { op: "watch", key: "/secret/d" },
  ]);
});

test("keys beyond the limits of a record are still found", async () => {
  const member = await startAudited("--max-txn-ops=2000");
  const long = "x".repeat(5000);
  const keys = Array.from({ length: 1100 }, (_, at) => `k${1000 + at}`);
  await member.client.unary(Lease.leaseGrant, { ID: 1n, TTL: 60 });
  await member.client.unary(Kv.txn, { success: keys.map((key) => put(key, 1n)) });
  await member.client.unary(Lease.leaseRevoke, { ID: 1n });
  await member.client.unary(Kv.deleteRange, { key: long });
  expect(await member.records()).toHaveLength(1 + 1001 + 1002 + 1);
  const find = async (key: string) =>
    (await runOwn(utilProgram, ["audit", "search", member.file, "--key", key])).stdout;
  expect(await find("k1999")).toMatch(/^\S+ put key=k1999 a.*\n\S+ delete key=k1999 a.*\n$/);
  expect(await find("k2099")).toMatch(/^\S+ put .*inexact.*\n\S+ delete .*inexact.*\n$/);
  expect(await find("k2100")).toBe("");
  expect(await find(long)).toMatch(/^\S+ delete key=x{1024} range_end=x{1023}y .*inexact/);
});

test.runIf(orLeftOut(isThorough, "waiting for an expiry needs THOROUGH=1"))(
  "an expiry is recorded with its keys",
  async () => {
    const member = await startAudited("--heartbeat-interval=10", "--election-timeout=100");
    const { client } = member;
    // On a slow machine the lease may expire before the put.
    const attach = async () => {
      const { ID } = await client.unary(Lease.leaseGrant, { TTL: 1 });
      return client.unary(Kv.put, { key: "a", lease: ID });
    };
    await expect.poll(attach).toMatchObject({ header: { revision: 2 } });
    const count = async () => (await client.unary(Kv.range, { key: "a" })).count;
    await expect.poll(count).toBe(0);
    expect(await member.records()).toContainEqual(
      expect.objectContaining({ op: "delete", key: "a", via: "lease.expire", revision: 3 }),
    );
  },
);
