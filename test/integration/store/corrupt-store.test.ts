// SPDX-License-Identifier: Apache-2.0
// @module-tag store

import {
  closeSync,
  cpSync,
  existsSync,
  openSync,
  readFileSync,
  rmSync,
  writeFileSync,
  writeSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import {
  AuthService,
  KVService,
  MaintenanceService,
  type WatchResponse,
  WatchService,
} from "../../../src/api/gen/etcdserverpb.ts";
import { utilProgram } from "../../../src/commands/util/index.ts";
import { readStore } from "../../../src/core/backend/index.ts";
import { NodeDisk } from "../../../src/platform/node-disk.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import type { GrpcClient } from "../../support/harness/grpc-client.ts";
import { metricsText } from "../../support/harness/metrics.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { runOwn } from "../commands/run-ctl.ts";
import {
  badSectorServer,
  clientOf,
  freshDataDir,
  ownServer,
  pretendPurge,
  put,
  putMany,
  startIn,
  storeFile,
} from "../members/members.ts";

/** In a page that no request of the start reads, so that it is not cached. */
const KEY = Buffer.from("key80");
const VALUE = "replicas=3";
const PAGE_BYTES = 4096;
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

/** Changes the last digit of the value in one table: by three bits, or to "7" by one. */
function damage(dataDir: string, table: "head" | "key", digit = "4"): void {
  const path = storeFile(dataDir);
  const bytes = readFileSync(path);
  const file = new NodeDisk().open(path, "read");
  const used = readStore(file).usedPages();
  file.close();
  const descriptor = openSync(path, "r+");
  for (let at = bytes.indexOf(VALUE); at >= 0; at = bytes.indexOf(VALUE, at + 1)) {
    const isRow = bytes.subarray(at - 40, at).includes("_\0\0\0\0\0\0\0\0");
    const isUsed = used[Math.floor(at / PAGE_BYTES)] === 1;
    if (isUsed && isRow === (table === "key")) writeSync(descriptor, digit, at + VALUE.length - 1);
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
  "%s fails at a damaged index, only apply stops the member, and a start rebuilds it",
  async (name, request, value, version) => {
    const { dataDir, hash } = await stoppedMember();
    const server = await startIn(dataDir, { args });
    damage(dataDir, "head");
    await expect(request(clientOf(server))).rejects.toThrow();
    if (name === "apply") await expectStop(server, "table head: page ", "start the member again");
    else {
      await server.logged("start the member again");
      expect((await server.kill("SIGTERM")).code).not.toBe(1);
    }

    const repaired = await startIn(dataDir, { args });
    expect(repaired.log).toContain("rebuilt the derived tables");
    const client = clientOf(repaired);
    expect([await pairOf(client), await hashOf(client, 602)]).toEqual([{ value, version }, hash]);
    expect(await metricsOf(repaired)).toContain(
      `etcdx_corruption_detected_seconds{file="${storeFile(dataDir)}",member="`,
    );
  },
);

/** While the main thread waits for a CPU, a client thread responds without the store's metrics. */
async function metricsOf({ url }: ServerProcess): Promise<string> {
  const read = () => metricsText(url);
  let text = "";
  await expect.poll(async () => (text = await read())).toContain("\netcdx_store_corrupt ");
  return text;
}

test("a single member serves with a corrupt row that no client reads, also after a restart", async () => {
  const { dataDir } = await stoppedMember();
  pretendPurge(dataDir);
  const server = await startIn(dataDir, { args: [...args, "--scrub-interval=200ms"] });
  damage(dataDir, "key");
  await server.logged("the store stays corrupt");
  expect(server.log).toContain(`${storeFile(dataDir)} is corrupt: table key: page `);
  await server.kill("SIGTERM");
  const again = await startIn(dataDir, { args });
  expect(await metricsOf(again)).toContain("\netcdx_store_corrupt 1");
  const client = clientOf(again);
  await expect(hashOf(client, 602)).rejects.toThrow("corrupt cluster");
  await expect(client.unary(MaintenanceService.hash, {})).rejects.toThrow("corrupt cluster");
  await expect(client.unary(KVService.compact, { revision: 602, physical: true })).rejects.toThrow(
    /its store is corrupt; .*--salvage/,
  );
  await expect(client.unary(MaintenanceService.defragment, {})).rejects.toThrow("corrupt cluster");
  await put(client, "later", "v");
  expect(await pairOf(client)).toEqual({ value: VALUE, version: 2 });
  await again.kill("SIGTERM");

  const checked = await runOwn(utilProgram, ["check", "--data-dir", dataDir]);
  expect(checked.stdout).toContain('a corrupt page has the current row of key "key80"');
});

const LARGE = `LARGE${"x".repeat(10_000)}`;
const UNREADABLE = "this member cannot read the data: its store is corrupt";

/** Commits the store, and zeroes a sector of `LARGE` in it. */
async function damageLarge(client: GrpcClient, dataDir: string): Promise<void> {
  await client.unary(MaintenanceService.hash, {});
  zeroSector(dataDir);
}

function zeroSector(dataDir: string): void {
  const descriptor = openSync(storeFile(dataDir), "r+");
  const at = readFileSync(descriptor).indexOf(LARGE);
  writeSync(descriptor, Buffer.alloc(512), 0, 512, at + 5000);
  closeSync(descriptor);
}

test("each kind of read fails at a corrupt value, and a compaction removes it", async () => {
  const dataDir = freshDataDir();
  const server = await startIn(dataDir, { args });
  const client = clientOf(server);
  const [key, rangeEnd] = [Buffer.from("large"), Buffer.from("m")];
  await put(client, "large", LARGE);
  await damageLarge(client, dataDir);
  for (const serializable of [true, false]) {
    for (const request of [
      { key, serializable },
      { key, rangeEnd, serializable },
    ]) {
      const reads = [
        () => client.unary(KVService.range, request),
        () => client.unary(KVService.txn, { success: [{ requestRange: request }] }),
        () => client.serverStream(KVService.rangeStream, request).toArray(),
      ];
      for (const read of reads)
        await expect(read()).rejects.toMatchObject({
          code: 14,
          details: expect.stringContaining(UNREADABLE),
        });
    }
  }

  const watch = client.bidi(WatchService.watch);
  const responses = watch[Symbol.asyncIterator]();
  const next = async (): Promise<WatchResponse> => (await responses.next()).value;
  const canceled = {
    canceled: true,
    compactRevision: 0,
    cancelReason: expect.stringContaining(UNREADABLE),
  };
  watch.write({ createRequest: { key, startRevision: 1 } });
  expect([await next(), await next()]).toMatchObject([{ created: true }, canceled]);
  for (const prevKv of [false, true]) {
    watch.write({ createRequest: { key, prevKv } });
    await next();
  }
  await put(client, "large", "new");
  expect([await next(), await next()]).toMatchObject([
    { watchId: 1n, events: [{}] },
    { watchId: 2n, ...canceled },
  ]);
  await responses.return?.();

  await server.logged("the store stays corrupt");
  expect((await fetch(`${server.url}/readyz`)).status).toBe(200);
  await client.unary(KVService.compact, { revision: 3, physical: true });
  await server.logged("the corrupt page of the store is not used any more");
  expect(await metricsOf(server)).toContain("\netcdx_store_corrupt 0");
  expect(existsSync(join(dataDir, "member/corrupt"))).toBe(false);
  await client.serverStream(MaintenanceService.snapshot, {}).toArray();
});

test("a delete over a rate limit is rejected if its value is corrupt", async () => {
  const dataDir = freshDataDir();
  const limit = "--rate-limits=address=127.0.0.0/8 bytes=100";
  const client = clientOf(await startIn(dataDir, { args: [limit] }));
  await put(client, "large", LARGE);
  await damageLarge(client, dataDir);
  await expect(
    client.unary(KVService.deleteRange, { key: Buffer.from("large") }),
  ).rejects.toMatchObject({ code: 8 });
});

test("a stream fails if the permissions of its user are corrupt", async () => {
  const dataDir = freshDataDir();
  const server = await startIn(dataDir, { args: ["--bcrypt-cost=4"] });
  const client = clientOf(server);
  const password = "secret";
  const logIn = async (name: string) => {
    const { token } = await client.unary(AuthService.authenticate, { name, password });
    return { metadata: { token } };
  };
  for (const name of ["root", "app"]) {
    await client.unary(AuthService.userAdd, { name, password });
    await client.unary(AuthService.roleAdd, { name });
    await client.unary(AuthService.userGrantRole, { user: name, role: name });
  }
  await client.unary(AuthService.roleGrantPermission, {
    name: "app",
    perm: { key: Buffer.from("a"), rangeEnd: Buffer.from(`b${LARGE}`) },
  });
  await client.unary(MaintenanceService.hash, {});
  await client.unary(AuthService.authEnable, {});
  const [root, app] = [await logIn("root"), await logIn("app")];
  const watch = client.bidi(WatchService.watch, app);
  const responses = watch[Symbol.asyncIterator]();
  const createRequest = { key: Buffer.from("a") };
  watch.write({ createRequest });
  await responses.next();
  zeroSector(dataDir);
  // This empties the cache of permissions.
  await client.unary(AuthService.userAdd, { name: "other", password }, root);

  const canceled = { canceled: true, cancelReason: expect.stringContaining(UNREADABLE) };
  await client.unary(KVService.put, createRequest, root);
  expect((await responses.next()).value).toMatchObject(canceled);
  watch.write({ createRequest });
  expect((await responses.next()).value).toMatchObject(canceled);
  await responses.return?.();
  const range = { ...createRequest, serializable: true };
  await expect(client.serverStream(KVService.rangeStream, range, app).toArray()).rejects.toThrow(
    UNREADABLE,
  );
  await expect(client.serverStream(MaintenanceService.snapshot, {}, app).toArray()).rejects.toThrow(
    UNREADABLE,
  );
});

/** A member that can rejoin would exit instead of serving with its corrupt store. */
const NO_REPAIR = { args: ["--rejoin=false"] };

test("a member whose requests fail is unhealthy only while the others can serve", async () => {
  const cluster = await TestCluster.start(
    [ownServer(), ownServer(), ownServer()],
    tempDir(),
    NO_REPAIR,
  );
  onTestFinished(() => cluster.dispose());
  await cluster.lead(1);
  const server = cluster.member(0).process as ServerProcess;
  const client = clientOf(server);
  const readiness = async (): Promise<string> => (await fetch(`${server.url}/readyz`)).text();
  await put(client, "large", LARGE);
  await damageLarge(client, server.dataDir);
  await expect(client.unary(MaintenanceService.hashKV, {})).rejects.toThrow("corrupt cluster");
  await server.logged("the store stays corrupt");
  expect(await readiness()).toBe("ok\n");
  await expect(client.unary(KVService.range, { key: Buffer.from("large") })).rejects.toThrow(
    UNREADABLE,
  );
  await expect.poll(readiness).toContain("requests fail because the store is corrupt");
  expect((await fetch(`${server.url}/livez`)).status).toBe(200);
  await cluster.member(2).process?.kill("SIGKILL");
  await expect.poll(readiness).toBe("ok\n");
});

test.each(["a corrupt value", "a bad sector"])(
  "a watch over %s fails the health check",
  async (fault) => {
    const switchFile = join(tempDir(), "bad");
    const servers = [badSectorServer(switchFile), ownServer(), ownServer()];
    const cluster = await TestCluster.start(servers, tempDir(), NO_REPAIR);
    onTestFinished(() => cluster.dispose());
    await cluster.lead(1);
    const server = cluster.member(0).process as ServerProcess;
    const client = clientOf(server);
    await put(client, "large", `${LARGE}BAD-SECTOR`);
    await client.unary(MaintenanceService.hash, {});
    if (fault === "a bad sector") writeFileSync(switchFile, "");
    else zeroSector(server.dataDir);
    const watch = client.bidi(WatchService.watch);
    watch.write({ createRequest: { key: Buffer.from("large"), startRevision: 1 } });
    for await (const { canceled } of watch) if (canceled) break;
    await expect.poll(async () => (await fetch(`${server.url}/readyz`)).status).toBe(503);
    expect(await metricsOf(server)).toContain("\netcdx_store_corrupt 1");
    expect(existsSync(join(server.dataDir, "member/corrupt"))).toBe(fault === "a corrupt value");
  },
);

test("members that all have a bad sector stay healthy", async () => {
  const switchFile = join(tempDir(), "bad");
  const cluster = await TestCluster.start(Array(3).fill(badSectorServer(switchFile)), tempDir());
  onTestFinished(() => cluster.dispose());
  const key = Buffer.from("large");
  await cluster.ask(0, (client) => put(client, "large", `${LARGE}BAD-SECTOR`));
  const clients = cluster.processes.map(clientOf);
  for (const client of clients) {
    await client.unary(KVService.range, { key });
    await client.unary(MaintenanceService.hash, {});
  }
  writeFileSync(switchFile, "");
  const readiness = async () => (await fetch(`${cluster.member(0).process?.url}/readyz`)).status;
  for (const [at, client] of clients.entries()) {
    await expect(client.unary(KVService.range, { key })).rejects.toThrow(UNREADABLE);
    await expect.poll(readiness).toBe(at === 0 ? 503 : 200);
  }
});

test("a bad sector that only the scrubber has met shows in the metric", async () => {
  const switchFile = join(tempDir(), "bad");
  const server = await ServerProcess.start(badSectorServer(switchFile), {
    args: ["--scrub-interval=200ms"],
  });
  onTestFinished(() => server.dispose());
  const client = clientOf(server);
  await put(client, "large", `${LARGE}BAD-SECTOR`);
  await client.unary(MaintenanceService.hash, {});
  writeFileSync(switchFile, "");
  await server.logged("failed to scrub the store");
  expect(await metricsOf(server)).toContain("\netcdx_store_corrupt 1");
});

test.each(["the scrubber", "a compaction", "a commit"])(
  "a single member corrects a flipped bit that %s meets, and keeps serving",
  async (finder) => {
    const { dataDir } = await stoppedMember();
    const scrub = finder === "the scrubber" ? ["--scrub-interval=200ms"] : [];
    const server = await startIn(dataDir, { args: [...args, ...scrub] });
    const client = clientOf(server);
    const compact = (revision: number) =>
      client.unary(KVService.compact, { revision, physical: true });
    // The next compaction then removes the row without reading it.
    if (finder === "a commit") await compact(602);
    await put(client, KEY.toString(), "next");
    damage(dataDir, "key", "7");
    if (finder === "the scrubber") await server.logged("corrected a flipped bit");
    await compact(603);
    await server.logged("corrected a flipped bit");
    await client.unary(MaintenanceService.hash, {});
    expect(await metricsOf(server)).toMatch(/\netcdx_corruption_detected_seconds\{/);
    expect(await metricsOf(server)).toContain("\netcdx_store_corrupt 0");
    await server.kill("SIGTERM");
    const checked = await runOwn(utilProgram, ["check", "--data-dir", dataDir]);
    expect(checked.code, checked.stdout).toBe(0);
  },
);

test("after a crash, a start corrects a flipped bit in a row that the index lacks, or names the remedy", async () => {
  const dataDir = freshDataDir();
  const server = await startIn(dataDir, { args });
  await putMany(clientOf(server), "key", 300);
  await put(clientOf(server), KEY.toString(), VALUE);
  await clientOf(server).unary(MaintenanceService.hash, {});
  await server.logged("saved snapshot");
  await server.kill("SIGKILL");
  pretendPurge(dataDir);
  const copy = freshDataDir();
  cpSync(dataDir, copy, { recursive: true, filter: (path) => !path.endsWith("/lock") });

  damage(copy, "key");
  await expect(startIn(copy, { args })).rejects.toThrow(/table key: page .*recover --salvage/);
  damage(dataDir, "key", "7");
  const again = await startIn(dataDir, { args });
  expect(again.log).toContain("corrected a flipped bit");
  expect(await pairOf(clientOf(again))).toEqual({ value: VALUE, version: 2 });
});

test("a corrupt row gets into no snapshot, and a start rebuilds the store from a complete WAL", async () => {
  const { dataDir, hash } = await stoppedMember();
  const server = await startIn(dataDir, { args });
  damage(dataDir, "key");
  const response = fetch(`${server.url}/v3/maintenance/snapshot`, { method: "POST", body: "{}" });
  expect(await response.then((whole) => whole.text()).catch(String)).not.toContain("blob");
  await server.logged("found corruption in the store");
  await server.kill("SIGTERM");
  const rebuilt = await startIn(dataDir, { args });
  expect(rebuilt.log).toContain("rebuilding it from the WAL");
  expect(await hashOf(clientOf(rebuilt), 602)).toBe(hash);
  expect(await metricsOf(rebuilt)).toContain("\netcdx_store_corrupt 0");
});

test("if a row and the index disagree without checksums, both are kept and the key is named", async () => {
  const { dataDir } = await stoppedMember();
  pretendPurge(dataDir);
  damage(dataDir, "key");
  rmSync(join(dirname(storeFile(dataDir)), "checksums"));
  for (let start = 0; start < 2; start++) {
    const server = await startIn(dataDir, { args });
    await server.logged("found corruption in the store");
    expect(server.log).toMatch(
      /revision 302_0 differs from its row \(key \\"key80.*--rebuild-index/,
    );
    expect(await pairOf(clientOf(server))).toEqual({ value: VALUE, version: 2 });
    await server.kill("SIGTERM");
  }
});
