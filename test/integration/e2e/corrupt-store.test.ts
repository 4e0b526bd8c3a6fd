// SPDX-License-Identifier: Apache-2.0

import { closeSync, openSync, readFileSync, rmSync, writeSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { KVService, MaintenanceService } from "../../../src/api/gen/etcdserverpb.ts";
import { readStore } from "../../../src/core/backend/index.ts";
import { NodeDisk } from "../../../src/platform/node-disk.ts";
import type { GrpcClient } from "../../support/harness/grpc-client.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { clientOf, freshDataDir, ownServer, put, putMany, startIn, storeFile } from "./members.ts";

/** In a page that no request of the start reads, so that it is not cached. */
const KEY = Buffer.from("key80");
const VALUE = "replicas=3";
const PAGE_BYTES = 4096;
/** With a snapshot, the store cannot be rebuilt from the WAL. */
const args = ["--snapshot-count=100", "--log-level=info"];

const hashOf = async (client: GrpcClient, revision: number): Promise<number> =>
  (await client.unary(MaintenanceService.hashKV, { revision })).hash;

async function pairOf(client: GrpcClient): Promise<{ value: string; version: number }> {
  const [pair] = (await client.unary(KVService.range, { key: KEY })).kvs;
  return { value: Buffer.from(pair?.value ?? []).toString(), version: pair?.version ?? 0 };
}

/** A stopped member, with its HashKV at revision 602. */
async function stoppedMember(): Promise<{ dataDir: string; hash: number }> {
  const dataDir = freshDataDir();
  const server = await startIn(dataDir, { args });
  const client = clientOf(server);
  await putMany(client, "key", 300);
  await put(client, KEY.toString(), VALUE);
  await putMany(client, "other", 300);
  const hash = await hashOf(client, 602);
  await server.logged("saved snapshot");
  await server.kill("SIGTERM");
  return { dataDir, hash };
}

/** Changes the value to `replicas=7` in one table. */
function damage(dataDir: string, table: "head" | "key"): void {
  const path = storeFile(dataDir);
  const bytes = readFileSync(path);
  const file = new NodeDisk().open(path, "read");
  const used = readStore(file).usedPages();
  file.close();
  const descriptor = openSync(path, "r+");
  for (let at = bytes.indexOf(VALUE); at >= 0; at = bytes.indexOf(VALUE, at + 1)) {
    const isRow = bytes.subarray(at - 40, at).includes("_\0\0\0\0\0\0\0\0");
    const isUsed = used[Math.floor(at / PAGE_BYTES)] === 1;
    if (isUsed && isRow === (table === "key")) writeSync(descriptor, "7", at + VALUE.length - 1);
  }
  closeSync(descriptor);
}

async function expectStop(server: ServerProcess, problem: string, remedy: string): Promise<void> {
  expect((await server.exited()).code).toBe(1);
  const last = server.log.trimEnd().split("\n").at(-1);
  expect(last).toContain(`the store ${storeFile(server.dataDir)} is corrupt: ${problem}`);
  expect(last).toContain(remedy);
}

test.each<[string, (client: GrpcClient) => Promise<unknown>, string, number]>([
  ["a read", pairOf, VALUE, 2],
  ["apply", (client) => put(client, KEY.toString(), "next"), "next", 3],
])(
  "%s that meets a damaged index stops the member, and a start rebuilds it",
  async (_name, request, value, version) => {
    const { dataDir, hash } = await stoppedMember();
    const server = await startIn(dataDir, { args });
    damage(dataDir, "head");
    await expect(request(clientOf(server))).rejects.toThrow();
    await expectStop(server, "table head: page ", "start the member again");

    const repaired = await startIn(dataDir, { args });
    expect(repaired.log).toContain("rebuilt the derived tables");
    const client = clientOf(repaired);
    expect([await pairOf(client), await hashOf(client, 602)]).toEqual([{ value, version }, hash]);
    expect(await (await fetch(`${repaired.url}/metrics`)).text()).toContain(
      `etcdx_corruption_detected_seconds{file="${storeFile(dataDir)}",member="`,
    );
  },
);

test("the scrubber finds a damaged row that no client reads", async () => {
  const { dataDir } = await stoppedMember();
  const server = await startIn(dataDir, { args: [...args, "--scrub-interval=200ms"] });
  await server.logged("scrubbed the store; it is intact");
  damage(dataDir, "key");
  await expectStop(server, "table key: page ", "--rejoin");
});

test("a damaged row does not get into a snapshot", async () => {
  const { dataDir } = await stoppedMember();
  const server = await startIn(dataDir, { args });
  damage(dataDir, "key");
  const response = fetch(`${server.url}/v3/maintenance/snapshot`, { method: "POST", body: "{}" });
  expect(await response.then((whole) => whole.text()).catch(String)).not.toContain("blob");
  await expectStop(server, "table key: page ", "--rejoin");
});

test("an index that was damaged before it had checksums is found and rebuilt", async () => {
  const { dataDir } = await stoppedMember();
  damage(dataDir, "head");
  rmSync(join(dirname(storeFile(dataDir)), "checksums"));
  const server = await ServerProcess.runToEnd(ownServer(), { dataDir, args });
  await expectStop(server, "table head: the entry of revision 302_0 differs", "start the member");
  expect(await pairOf(clientOf(await startIn(dataDir, { args })))).toEqual({
    value: VALUE,
    version: 2,
  });
});
