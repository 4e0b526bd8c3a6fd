// SPDX-License-Identifier: Apache-2.0
//
// A stalled write to the WAL: the member reports it, and leaves the work to the other members.

import { expect, onTestFinished, test } from "vitest";
import {
  CompactionRequest,
  KVService,
  MaintenanceService,
  WatchService,
} from "../../../src/api/gen/etcdserverpb.ts";
import { stallErrors } from "../../../src/api/stall-errors.ts";
import { Etcd } from "../../../src/library/client.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import type { ServerProcess } from "../../support/harness/server-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { grant, withKeepAlive } from "../conformance/subjects/leases.ts";
import { MemberCalls } from "../conformance/subjects/store.ts";
import { clientOf, faultyServer, freshDataDir, ownServer, put, startIn } from "./members.ts";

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
  expect(await page(server, "/health")).toEqual({
    status: 503,
    text: expect.stringMatching(SINCE),
  });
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

test("a leader whose WAL stalls is replaced, and sends its clients to the others", async () => {
  const commands = [faultyServer("stall:.wal"), ownServer(), ownServer()];
  const cluster = await TestCluster.start(commands, tempDir());
  onTestFinished(() => cluster.dispose());
  await cluster.lead(0);
  const server = cluster.member(0).process;
  if (server === undefined) throw new Error("the first member does not run");
  const stalled = new MemberCalls(cluster.endpoints[0] ?? "");
  const all = new Etcd(cluster.endpoints);
  onTestFinished(async () => void (await Promise.all([stalled.client.close(), all.close()])));
  const { ID } = await grant(stalled, 600);
  const key = Buffer.from("k");
  const watch = stalled.client.bidi(WatchService.watch);
  watch.write({ createRequest: { key } });
  const watched = watch.toArray().catch((error: unknown) => error);
  expect(await healthOf(stalled)).toBe(SERVING);

  process.kill(server.pid, "SIGUSR2");
  await server.logged("the disk stands still");
  await cluster.ask(1, (client) => put(client, "meanwhile"));
  const id = await cluster.id(0);
  await expect.poll(async () => (await cluster.status(0)).leader).not.toBeOneOf([id, 0n]);
  expect(await watched).toMatchObject({ details: stallErrors.read.message });
  await expect(stalled.client.unary(KVService.put, { key })).rejects.toMatchObject({
    details: stallErrors.write.message,
  });
  await expect(stalled.range("k")).rejects.toMatchObject({ details: stallErrors.read.message });
  expect(await healthOf(stalled)).toBe(NOT_SERVING);
  expect((await page(server, "/readyz")).status).toBe(503);
  const renewed = await withKeepAlive(stalled, (stream) => stream.renew(ID));
  expect(renewed.TTL).toBe(600);
  for (let count = 0; count < 6; count++) await all.put("k", count);

  process.kill(server.pid, "SIGUSR2");
  await server.logged("the disk has finished the write to the WAL");
  expect(await healthOf(stalled)).toBe(SERVING);
  await cluster.sameHash();
});
