// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough

import { expect, onTestFinished, test } from "vitest";
import { Permission_Type as PermissionType } from "../../../src/api/gen/authpb.ts";
import {
  AuthService,
  KVService,
  LeaseService,
  WatchResponse,
  WatchService,
} from "../../../src/api/gen/etcdserverpb.ts";
import { ActivityService, type Load } from "../../../src/api/gen/etcdx.ts";
import { GrpcCode } from "../../../src/api/rpc-errors.ts";
import { Client, type ClientLogin } from "../../../src/client/index.ts";
import { calledEtcd } from "../../support/harness/server-command.ts";
import { startMember } from "../flags/started-member.ts";
import { clientOf, freshDataDir, ownServer, startIn } from "../members/members.ts";

const PASSWORD = "secret";

function connect(url: string, login?: ClientLogin): Client {
  const client = new Client({ endpoints: [url], ...(login && { login }) });
  onTestFinished(() => client.close());
  return client;
}

/** Adds root, and users who may do everything with keys, and enables authentication. */
async function addUsers(client: Client, names: readonly string[]): Promise<void> {
  await client.call(AuthService.roleAdd, { name: "keys" });
  const perm = { permType: PermissionType.READWRITE, key: "\0", rangeEnd: "\0" };
  await client.call(AuthService.roleGrantPermission, { name: "keys", perm });
  for (const name of ["root", ...names]) {
    await client.call(AuthService.userAdd, { name, password: PASSWORD });
    const role = name === "root" ? "root" : "keys";
    await client.call(AuthService.userGrantRole, { user: name, role });
  }
  await client.call(AuthService.authEnable, {});
}

const namesOf = (loads: readonly Load[]): string[] =>
  loads.map(({ name }) => Buffer.from(name).toString());

test.each(["--client-threads=0", "--client-threads=1"])(
  "the busiest folders and clients, with %s",
  async (threads) => {
    const { clientUrl } = await startMember(threads, "--bcrypt-cost=4");
    await addUsers(connect(clientUrl), ["ann", "zoë"]);
    const [root, ann, zoe] = ["root", "ann", "zoë"].map((username) =>
      connect(clientUrl, { username, password: PASSWORD }),
    ) as [Client, Client, Client];
    // Nobody is counted before somebody asks; each client has logged in by then.
    await ann.call(KVService.put, { key: "before", value: "" });
    await zoe.call(KVService.range, { key: "before" });

    const first = await root.call(ActivityService.load, {});
    expect(first).toMatchObject({ folders: [], clients: [] });
    const value = Buffer.alloc(1000);
    for (let at = 0; at < 6; at++) {
      await ann.call(KVService.put, { key: `/registry/pods/default/${at}`, value });
    }
    for (let at = 0; at < 3; at++) await zoe.call(KVService.range, { key: "app/config/x" });
    await zoe.call(LeaseService.leaseGrant, { TTL: 60 });
    const { folders, clients, total } = await root.call(ActivityService.load, {});
    expect(namesOf(folders)).toEqual(["/registry/pods/", "app/config/"]);
    expect(folders[0]).toMatchObject({ reads: 0, writes: 6 });
    expect(folders[0]?.bytes).toBeGreaterThan(6 * value.length);
    expect(folders[1]).toMatchObject({ reads: 3, writes: 0 });
    expect(namesOf(clients)).toEqual(["127.0.0.1 ann", "127.0.0.1 zoë", "127.0.0.1 root"]);
    expect(clients[1]).toMatchObject({ reads: 3, writes: 1 });
    expect(total?.cost).toBe(clients.reduce((sum, { cost }) => sum + cost, 0));
  },
);

test("events for watchers count, also on streams that are older than the counting", async () => {
  const { clientUrl } = await startMember();
  const client = connect(clientUrl);
  const watch = (await client.connected()).duplexStream(WatchService.watch.path, {});
  onTestFinished(() => watch.cancel());
  watch.write(WatchService.watch.request.encode({ createRequest: { key: "a" } }));
  const answers = watch[Symbol.asyncIterator]();
  const next = async () => WatchResponse.decode((await answers.next()).value ?? Buffer.alloc(0));
  expect((await next()).created).toBe(true);

  await client.call(ActivityService.load, {});
  await client.call(KVService.put, { key: "a", value: Buffer.alloc(10_000) });
  expect((await next()).events).toHaveLength(1);
  const { clients, folders } = await client.call(ActivityService.load, {});
  expect(clients[0]?.bytes).toBeGreaterThan(20_000);
  expect(folders[0]?.bytes).toBeLessThan(11_000);
});

test("slow requests, with what they asked for and where their time went", async () => {
  const { clientUrl } = await startMember("--warning-unary-request-duration=1ns");
  const client = connect(clientUrl);
  const beganMs = Date.now();
  await client.call(KVService.put, { key: "a", value: "bcd" });
  const { slowRequests } = await client.call(ActivityService.load, {});
  const last = slowRequests.at(-1);
  expect(last).toMatchObject({
    method: KVService.put.path,
    request: 'key:"a" value_size:3 ',
    client: expect.stringMatching(/^127\.0\.0\.1:\d+$/),
    stages: expect.stringContaining("log "),
    cause: expect.stringMatching(/./),
  });
  expect(last?.beganMs).toBeGreaterThanOrEqual(beganMs - 1);
  expect(last?.beganMs).toBeLessThanOrEqual(Date.now());
});

test("when revisions came, and which was the latest at a time", async () => {
  const { clientUrl } = await startMember();
  const client = connect(clientUrl);
  const secondOf = (unixMs: number): number => unixMs - (unixMs % 1000);
  const beganMs = Date.now();
  const { header } = await client.call(KVService.put, { key: "a", value: "b" });
  const revision = header?.revision ?? 0;
  const endedMs = Date.now();
  const request = { revisions: [revision, revision + 1, 1], timesMs: [endedMs + 1000, 5000] };
  const { timesMs, revisions, sinceMs } = await client.call(ActivityService.times, request);
  const [time = 0, ...unknown] = timesMs;
  expect(time).toBeGreaterThanOrEqual(secondOf(beganMs));
  expect(time).toBeLessThanOrEqual(endedMs);
  expect(unknown).toEqual([0, 0]);
  expect(revisions).toEqual([revision, 0]);
  expect(sinceMs).toBeLessThanOrEqual(beganMs);

  const tooMany = client.call(ActivityService.times, { revisions: new Array(1001).fill(1) });
  await expect(tooMany).rejects.toMatchObject({ code: GrpcCode.invalidArgument });
});

test("only root sees the load, only users see times", async () => {
  const { clientUrl } = await startMember("--bcrypt-cost=4");
  const nobody = connect(clientUrl);
  await addUsers(nobody, ["ann"]);
  const ann = connect(clientUrl, { username: "ann", password: PASSWORD });
  await expect(ann.call(ActivityService.load, {})).rejects.toThrow("permission denied");
  await expect(ann.call(ActivityService.times, {})).resolves.toMatchObject({ revisions: [] });
  await expect(nobody.call(ActivityService.times, {})).rejects.toThrow("user name is empty");
});

test("etcd's name has no such service", async () => {
  const server = await startIn(freshDataDir(), { command: calledEtcd(ownServer()) });
  await expect(clientOf(server).unary(ActivityService.load, {})).rejects.toMatchObject({
    code: GrpcCode.unimplemented,
    details: "unknown service etcdx.Activity",
  });
});
