// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough
//
// A stalled write to the WAL: the member reports it, and leaves the work to the other members.

import { expect, onTestFinished, test } from "vitest";
import {
  CompactionRequest,
  KVService,
  LeaseService,
  MaintenanceService,
  type WatchResponse,
  WatchService,
} from "../../../src/api/gen/etcdserverpb.ts";
import { ElectionService } from "../../../src/api/gen/v3electionpb.ts";
import { LockService } from "../../../src/api/gen/v3lockpb.ts";
import { REDIRECT_ERROR } from "../../../src/api/redirect-error.ts";
import { rpcErrors } from "../../../src/api/rpc-errors.ts";
import { Client, WatchStream } from "../../../src/client/index.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import type { ServerProcess } from "../../support/harness/server-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { grant, withKeepAlive } from "../conformance/subjects/leases.ts";
import { MemberCalls } from "../conformance/subjects/store.ts";
import {
  clientOf,
  faultyServer,
  freshDataDir,
  ownServer,
  put,
  startIn,
} from "../members/members.ts";

const SINCE = /the disk has not finished a write to the WAL since \d{4}-\d\d-\d\dT[\d:.]+Z \(/;

const [SERVING, NOT_SERVING] = [1, 2];

/** The status in the response to gRPC's health check. */
async function healthOf({ client }: MemberCalls): Promise<number | undefined> {
  // Its messages have the form of these: no field is set in the request, and one number in the response.
  const { request } = MaintenanceService.status;
  const check = {
    ...KVService.range,
    path: "/grpc.health.v1.Health/Check",
    request,
    response: CompactionRequest,
  };
  return (await client.unary(check, {})).revision;
}

async function page(
  server: ServerProcess,
  path: string,
): Promise<{ status: number; text: string }> {
  const answer = await fetch(`${server.url}${path}`);
  return { status: answer.status, text: await answer.text() };
}

test("probes and metrics answer while the disk stands still, with cause and time", async () => {
  const server = await startIn(freshDataDir(), { command: faultyServer("stall:.wal") });
  const client = clientOf(server);
  await put(client, "before");
  process.kill(server.pid, "SIGUSR2");
  await server.logged("the disk stands still");
  let isAnswered = false;
  const waiting = put(client, "meanwhile").then(() => {
    isAnswered = true;
  });
  await server.logged("the disk has not finished a write to the WAL");
  await expect
    .poll(() => page(server, "/health"))
    .toEqual({ status: 503, text: expect.stringMatching(SINCE) });
  expect(await page(server, "/readyz")).toEqual({
    status: 503,
    text: expect.stringMatching(SINCE),
  });
  // A restart does not mend the disk.
  expect(await page(server, "/livez")).toEqual({ status: 200, text: "ok\n" });
  const { text } = await page(server, "/metrics");
  expect(Number(/^etcdx_log_write_seconds (.+)$/m.exec(text)?.[1])).toBeGreaterThan(1);
  const { kvs } = await client.unary(KVService.range, { key: new TextEncoder().encode("before") });
  expect(kvs).toHaveLength(1);
  expect(isAnswered).toBe(false);
  process.kill(server.pid, "SIGUSR2");
  await waiting;
  expect((await page(server, "/health")).status).toBe(200);
});

/** A watch that has moved is created again. */
async function afterCreated(responses: AsyncIterator<WatchResponse>): Promise<WatchResponse> {
  const { value } = await responses.next();
  return value.created ? afterCreated(responses) : value;
}

/** Three members, of which `stall` stops and restarts the WAL of the first. */
async function stallingCluster(leader: number, args: string[] = []) {
  const commands = [faultyServer("stall:.wal"), ownServer(), ownServer()];
  const cluster = await TestCluster.start(commands, tempDir(), { hasDefaultTimeouts: true, args });
  onTestFinished(() => cluster.dispose());
  await cluster.lead(leader);
  const server = cluster.member(0).process;
  if (server === undefined) throw new Error("the first member does not run");
  const [stalled, healthy] = cluster.endpoints.map((endpoint) => new MemberCalls(endpoint));
  if (stalled === undefined || healthy === undefined) throw new Error("a member is missing");
  onTestFinished(() => void [stalled.client.close(), healthy.client.close()]);
  const stall = async (): Promise<void> => {
    process.kill(server.pid, "SIGUSR2");
    await server.logged("the disk stands still");
    await put(healthy.client, "meanwhile");
  };
  const recover = async (): Promise<void> => {
    process.kill(server.pid, "SIGUSR2");
    await server.logged("the disk has finished the write to the WAL");
  };
  return { cluster, server, stalled, healthy, stall, recover };
}

test("a leader whose WAL stalls is replaced; its clients wait, and ours moves", async () => {
  const { cluster, server, stalled, healthy, stall, recover } = await stallingCluster(0);
  const { ID } = await grant(stalled, 600);
  const key = Buffer.from("quiet");
  const watch = stalled.client.bidi(WatchService.watch);
  watch.write({ createRequest: { key } });
  const responses = watch[Symbol.asyncIterator]();
  await responses.next();
  const all = new Client({ endpoints: cluster.endpoints });
  onTestFinished(() => all.close());
  // Streams go to the connected members in turn, so one of them reaches the member that will stall.
  const moving: AsyncIterator<WatchResponse>[] = [];
  await cluster.until("watch of our client at the first member", async () => {
    moving.push(new WatchStream(all, { createRequest: { key } })[Symbol.asyncIterator]());
    await moving.at(-1)?.next();
    const { text } = await page(server, "/metrics");
    return /^etcd_debugging_mvcc_watcher_total 2$/m.test(text) || undefined;
  });
  const moved = Promise.all(moving.map(afterCreated));
  await put(stalled.client, "first");
  await put(stalled.client, "second");
  const { header } = await stalled.range("second");
  await stalled.client.unary(KVService.compact, { revision: header?.revision ?? 0 });
  expect(await healthOf(stalled)).toBe(SERVING);

  await stall();
  const id = await cluster.id(0);
  await expect.poll(async () => (await cluster.status(0)).leader).not.toBeOneOf([id, 0n]);
  await expect.poll(() => healthOf(stalled)).toBe(NOT_SERVING);
  expect((await page(server, "/readyz")).status).toBe(503);
  const waiting = Promise.all([put(stalled.client, "waiting"), stalled.range("meanwhile")]);
  const renewed = await withKeepAlive(stalled, (stream) => stream.renew(ID));
  expect(renewed.TTL).toBe(600);
  await healthy.client.unary(KVService.put, { key });
  const event = { canceled: false, events: [{ kv: { key } }] };
  expect(await moved).toMatchObject(moving.map(() => event));

  await recover();
  expect((await waiting)[1].kvs).toHaveLength(1);
  expect((await responses.next()).value).toMatchObject(event);
  expect(await healthOf(stalled)).toBe(SERVING);
  await cluster.sameHash();
});

test("at a stalled member, a failed Lock or Campaign takes no key from a holder", async () => {
  const { cluster, server, stalled, healthy, recover } = await stallingCluster(1);
  const [failing, retrying] = [await grant(healthy, 600), await grant(healthy, 600)];
  const holding = await grant(healthy, 600);
  const attached = async (ID: bigint) =>
    (await healthy.client.unary(LeaseService.leaseTimeToLive, { ID, keys: true })).keys;
  const abandoned = new GrpcClient(cluster.endpoints[0] ?? "");
  onTestFinished(() => abandoned.close());
  await abandoned.unary(KVService.range, { key: Buffer.from("applied") });
  process.kill(server.pid, "SIGUSR2");
  await server.logged("the disk stands still");

  // The put of this call is the first write that stalls, and its client repeats the call.
  const [lease, patient] = [failing.ID, { deadlineMs: 30_000 }];
  const name = Buffer.from("failed");
  const first = Promise.allSettled([
    stalled.client.unary(LockService.lock, { name, lease }, patient),
  ]);
  await expect.poll(() => attached(lease)).toHaveLength(1);
  const repeated = await healthy.client.unary(LockService.lock, { name, lease });
  const held = { name: Buffer.from("held"), lease: holding.ID };
  const holder = await healthy.client.unary(LockService.lock, held);
  const retried = { name: Buffer.from("retried"), lease: retrying.ID };
  abandoned.unary(LockService.lock, retried).catch(() => {});
  const later = Promise.allSettled([
    stalled.client.unary(ElectionService.campaign, { name: name.subarray(1), lease }, patient),
    stalled.client.unary(LockService.lock, held, patient),
  ]);
  const { key } = await healthy.client.unary(LockService.lock, retried);
  abandoned.close();
  const timeout = { reason: { details: rpcErrors.timeout.message } };
  expect([...(await first), ...(await later)]).toMatchObject([timeout, timeout, timeout]);

  await recover();
  // The second write is behind anything that the member has proposed after its recovery.
  for (const each of ["first", "second"]) await put(stalled.client, each);
  expect(await attached(lease)).toEqual([repeated.key]);
  expect(await attached(retrying.ID)).toEqual([key]);
  expect(await attached(holding.ID)).toEqual([holder.key]);
});

test("a waiter that is canceled at a paused member takes no key from its retry", async () => {
  const { server, stalled, healthy } = await stallingCluster(1);
  const lock = ({ client }: MemberCalls, name: string, lease: bigint, options = {}) =>
    client.unary(
      LockService.lock,
      { name: Buffer.from(name), lease },
      { ...options, deadlineMs: 60_000 },
    );
  const versionOf = async (key: string) => (await healthy.get(key))?.version;
  for (const id of [1n, 2n]) await grant(healthy, 600, id);
  const abandoned = new AbortController();
  for (const name of ["held", "awaited", "alone"]) {
    await lock(healthy, name, 1n);
    lock(stalled, name, 2n, { signal: abandoned.signal }).catch(() => {});
    await expect.poll(async () => (await stalled.get(`${name}/2`))?.version).toBe(1);
  }
  await server.pause();
  abandoned.abort();
  for (const key of ["held/1", "alone/1"]) await healthy.del(key);
  await lock(healthy, "held", 2n);
  const awaited = lock(healthy, "awaited", 2n);
  await expect.poll(() => versionOf("awaited/2")).toBe(2);
  server.resume();
  await expect.poll(() => versionOf("alone/2")).toBeUndefined();
  await put(stalled.client, "behind the deletes");
  await healthy.del("awaited/1");
  await awaited;
  expect(await versionOf("held/2")).toBe(2);
});

test("a waiter that requires a leader keeps waiting while its member has none", async () => {
  const { cluster, stalled } = await stallingCluster(0);
  const [name, metadata] = [Buffer.from("l"), { hasleader: "true" }];
  for (const id of [1n, 2n]) await grant(stalled, 600, id);
  const { key } = await stalled.client.unary(LockService.lock, { name, lease: 1n });
  const options = { metadata, deadlineMs: 100_000 };
  const waiter = stalled.client.unary(LockService.lock, { name, lease: 2n }, options);
  await expect.poll(() => stalled.get("l/2")).toBeDefined();
  const responses = stalled.client.bidi(WatchService.watch, options);
  responses.write({ createRequest: { key: name } });
  const ended = afterCreated(responses[Symbol.asyncIterator]());
  ended.catch(() => {});
  const others = [1, 2].map((at) => cluster.member(at).process);
  for (const other of others) await other?.pause();
  await expect(ended).rejects.toMatchObject({ details: rpcErrors.noLeader.message });
  for (const other of others) other?.resume();
  await expect.poll(() => stalled.client.unary(LockService.unlock, { key })).toBeDefined();
  expect(Buffer.from((await waiter).key).toString()).toBe("l/2");
});

test("--redirect-clients: only a Go client is rejected, without effect, and operators see why", async () => {
  const { cluster, server, stalled, healthy, stall, recover } = await stallingCluster(1, [
    "--redirect-clients",
  ]);
  const go = new GrpcClient(cluster.endpoints[0] ?? "", undefined, {
    "grpc.primary_user_agent": "grpc-go/1.83.2",
  });
  onTestFinished(() => go.close());
  const options = { metadata: { "client-api-version": "3.7" } };
  const key = Buffer.from("redirected");
  const watch = () => {
    const stream = go.bidi(WatchService.watch, options);
    stream.write({ createRequest: { key } });
    return stream[Symbol.asyncIterator]();
  };
  const responses = watch();
  await responses.next();
  const why = "this member redirects its clients, because its disk is stalled";
  await stall();
  const other = put(stalled.client, "other");
  await expect(go.unary(KVService.range, { key }, options)).rejects.toThrow(why);
  await expect(go.unary(KVService.put, { key }, options)).rejects.toThrow(REDIRECT_ERROR.message);
  const later = watch();
  await later.next();
  expect((await go.unary(KVService.range, { key, serializable: true }, options)).count).toBe(0);

  await server.logged(why);
  expect(await healthOf(stalled)).toBe(NOT_SERVING);
  const { text } = await page(server, "/metrics");
  expect(text).toContain('etcdx_redirecting_clients{reason="stalled"} 1\n');
  expect(text).toContain('etcdx_redirected_calls_total{reason="stalled"} 2\n');

  await recover();
  await other;
  await server.logged("this member no longer redirects its clients");
  expect(await healthOf(stalled)).toBe(SERVING);
  await go.unary(KVService.put, { key }, options);
  for (const stream of [responses, later])
    expect((await stream.next()).value.events).toHaveLength(1);
  expect((await healthy.client.unary(KVService.range, { key })).kvs[0]?.version).toBe(1);
});
