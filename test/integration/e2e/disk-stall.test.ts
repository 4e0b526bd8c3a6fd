// SPDX-License-Identifier: Apache-2.0
//
// A disk that stands still under a write to the WAL: the member says so, and goes on with the rest.

import { expect, test } from "vitest";
import { KVService, MaintenanceService } from "../../../src/api/gen/etcdserverpb.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import type { ServerProcess } from "../../support/harness/server-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { clientOf, faultyServer, freshDataDir, ownServer, put, startIn } from "./members.ts";

const SINCE = /the disk has not finished a write to the WAL since \d{4}-\d\d-\d\dT[\d:.]+Z \(/;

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

test("a leader whose disk stands still keeps its lead, and can hand it over", async () => {
  const commands = [faultyServer("stall:.wal"), ownServer(), ownServer()];
  const cluster = await TestCluster.start(commands, tempDir());
  try {
    await cluster.lead(0);
    const server = cluster.member(0).process;
    if (server === undefined) throw new Error("the first member does not run");
    const { raftTerm } = await cluster.status(0);
    process.kill(server.pid, "SIGUSR2");
    await server.logged("the disk stands still");
    // It may fail at any time from the change of the leader on.
    const writing = cluster.ask(0, (client) => put(client, "meanwhile")).catch(() => {});
    await server.logged("the disk has not finished a write to the WAL");
    expect((await cluster.status(1)).raftTerm).toBe(raftTerm);
    await cluster.ask(1, (client) => client.unary(KVService.range, { key: Uint8Array.of(1) }));
    const targetID = await cluster.id(1);
    await cluster.ask(0, (client) => client.unary(MaintenanceService.moveLeader, { targetID }));
    await cluster.ask(1, (client) => put(client, "after"));
    process.kill(server.pid, "SIGUSR2");
    await writing;
    await cluster.sameHash();
  } finally {
    await cluster.dispose();
  }
});
