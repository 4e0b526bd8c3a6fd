// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
//
// Flags of a member, each with an effect that shows that it is not ignored.

import fs, { existsSync, readdirSync, readFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { join } from "node:path";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import {
  AuthService,
  ClusterService,
  KVService,
  MaintenanceService,
} from "../../../src/api/gen/etcdserverpb.ts";
import { freePort } from "../../support/harness/free-port.ts";
import type { GrpcClient } from "../../support/harness/grpc-client.ts";
import { metricsText, readMetric } from "../../support/harness/metrics.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { type StartedMember, startMember } from "./started-member.ts";

afterEach(() => vi.restoreAllMocks());

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

test("--name, --data-dir, --wal-dir and the announced URLs", async () => {
  const folder = tempDir();
  const peerUrl = `http://127.0.0.1:${await freePort()}`;
  const { client } = await startMember(
    "--name=m1",
    `--data-dir=${join(folder, "data")}`,
    `--wal-dir=${join(folder, "log")}`,
    `--listen-peer-urls=${peerUrl}`,
    `--initial-advertise-peer-urls=${peerUrl}`,
    "--advertise-client-urls=http://etcd.example:2379",
  );
  const { members } = await client.unary(ClusterService.memberList, {});
  expect(members).toMatchObject([
    { name: "m1", peerURLs: [peerUrl], clientURLs: ["http://etcd.example:2379"] },
  ]);
  expect(readdirSync(join(folder, "log"))).toContain("0000000000000000-0000000000000000.wal");
  const places = ["snap", "wal"].map((name) => existsSync(join(folder, "data/member", name)));
  expect(places).toEqual([true, false]);
});

test("--listen-client-http-urls takes HTTP away from the port of gRPC", async () => {
  const port = await freePort();
  const { client, clientUrl } = await startMember(
    `--listen-client-http-urls=http://127.0.0.1:${port}`,
  );
  await client.unary(KVService.range, { key: bytes("k") });
  expect((await fetch(`http://127.0.0.1:${port}/version`)).status).toBe(200);
  await expect(fetch(`${clientUrl}/version`)).rejects.toThrow();
});

test("--socket-reuse-port lets somebody else listen on the same port", async () => {
  for (const [flag, isShared] of [
    ["--socket-reuse-port", true],
    ["--name=m", false],
  ] as const) {
    const { clientUrl } = await startMember(flag);
    const second = createServer();
    onTestFinished(() => void second.close());
    const outcome = new Promise((resolve) => {
      second.once("error", () => resolve(false)).once("listening", () => resolve(true));
    });
    second.listen({ host: "127.0.0.1", port: Number(new URL(clientUrl).port), reusePort: true });
    expect(await outcome).toBe(isShared);
  }
});

test("--grpc-keepalive-interval and --grpc-keepalive-timeout end a connection without an answer", async () => {
  const { clientUrl } = await startMember(
    "--grpc-keepalive-interval=1s",
    "--grpc-keepalive-timeout=1234ms",
    "--client-threads=0",
  );
  using timers = vi.spyOn(globalThis, "setTimeout");
  const socket = connect(Number(new URL(clientUrl).port), "127.0.0.1");
  const emptySettings = Buffer.from([0, 0, 0, 4, 0, 0, 0, 0, 0]);
  socket.write(Buffer.concat([Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"), emptySettings]));
  await new Promise((resolve) => socket.on("data", () => {}).once("close", resolve));
  // Without the first flag, the connection would stay for hours.
  expect(timers.mock.calls.map(([, ms]) => ms)).toContain(1234);
});

test("--enable-pprof serves profiles", async () => {
  for (const [flag, status] of [
    ["--enable-pprof", 200],
    ["--enable-pprof=false", 404],
  ] as const) {
    const { clientUrl } = await startMember(flag);
    expect((await fetch(`${clientUrl}/debug/pprof/cmdline`)).status).toBe(status);
  }
});

test("--metrics=extensive tells how long calls take", async () => {
  for (const [kind, isThere] of [
    ["extensive", true],
    ["basic", false],
  ] as const) {
    const { client, clientUrl } = await startMember(`--metrics=${kind}`);
    await client.unary(KVService.range, { key: bytes("k") });
    const text = await metricsText(clientUrl);
    expect(text.includes("grpc_server_handling_seconds_bucket")).toBe(isThere);
  }
});

test("--warning-apply-duration and --warning-unary-request-duration say what is slow", async () => {
  const { client, lines } = await startMember(
    "--warning-apply-duration=1ns",
    "--warning-unary-request-duration=1ns",
  );
  await client.unary(KVService.put, { key: bytes("k"), value: bytes("v") });
  const told = new Set(lines.map(({ message }) => message));
  expect([...told]).toEqual(
    expect.arrayContaining(["apply request took too long", "request stats"]),
  );
});

test("--max-learners allows a second learner", async () => {
  const { client } = await startMember("--max-learners=2");
  const add = (port: number) =>
    client.unary(ClusterService.memberAdd, {
      peerURLs: [`http://127.0.0.1:${port}`],
      isLearner: true,
    });
  await add(1);
  await add(2);
  await expect(add(3)).rejects.toThrow("too many learner members in cluster");
});

test("--bootstrap-defrag-threshold-megabytes looks at the store when the member starts", async () => {
  const first = await startMember();
  await first.stop();
  const { lines } = await startMember(
    `--data-dir=${first.dataDir}`,
    "--bootstrap-defrag-threshold-megabytes=3",
  );
  const line = lines.find(({ message }) => message === "Skipping defragmentation");
  expect(line?.fields["bootstrap-defrag-threshold-bytes"]).toBe(3 * 1024 * 1024);
});

test("--unsafe-no-fsync leaves the log to the system", async () => {
  for (const [flag, isSynced] of [
    ["--unsafe-no-fsync", false],
    ["--name=m", true],
  ] as const) {
    const sync = vi.spyOn(fs, "fdatasyncSync");
    const aside = vi.spyOn(fs, "fdatasync");
    let hasSyncedDirectory = false;
    const ofDirectory = vi.spyOn(fs, "fsyncSync").mockImplementation((descriptor) => {
      hasSyncedDirectory ||= fs.fstatSync(descriptor).isDirectory();
    });
    const { client } = await startMember(flag);
    await client.unary(KVService.put, { key: bytes("k"), value: bytes("v") });
    expect(hasSyncedDirectory).toBe(isSynced);
    ofDirectory.mockRestore();
    expect(sync.mock.calls.length + aside.mock.calls.length > 0).toBe(isSynced);
    sync.mockRestore();
    aside.mockRestore();
  }
});

test("--quota-backend-bytes is what the status tells", async () => {
  const { client } = await startMember("--quota-backend-bytes=123456789");
  expect((await client.unary(MaintenanceService.status, {})).dbSizeQuota).toBe(123_456_789);
});

test("under NOSPACE, the write that precedes a compaction of Kubernetes passes, and no other", async () => {
  const { client } = await startMember("--quota-backend-bytes=1000000");
  const put = () => client.unary(KVService.put, { key: "a", value: new Uint8Array(50_000) });
  const fill = async (): Promise<never> => put().then(fill);
  const write = (key: string) =>
    client.unary(KVService.txn, {
      success: [{ requestPut: { key, value: "1" } }],
      failure: [{ requestRange: { key } }],
    });
  await expect(fill()).rejects.toThrow("database space exceeded");
  await expect(write("compact_rev_kez")).rejects.toThrow("database space exceeded");
  const { header } = await write("compact_rev_key");
  await expect(put()).rejects.toThrow("database space exceeded");
  await client.unary(KVService.compact, { revision: header?.revision ?? 0, physical: true });
  await vi.waitFor(put, { interval: 200, timeout: 30_000 });
});

test("--space-monitor disarms NOSPACE when space is free", async () => {
  const flags = ["--quota-backend-bytes=1000000"];
  const [watching, other] = [
    await startMember(...flags),
    await startMember(...flags, `--space-monitor=false`),
  ];
  const put = ({ client }: StartedMember, bytes: number): Promise<unknown> =>
    client.unary(KVService.put, { key: Buffer.from("a"), value: new Uint8Array(bytes) });
  for (const member of [watching, other]) {
    await put(member, 600_000);
    await expect(put(member, 600_000)).rejects.toThrow("database space exceeded");
    await member.client.unary(KVService.deleteRange, { key: Buffer.from("a") });
    await member.client.unary(KVService.compact, { revision: 3, physical: true });
  }
  await vi.waitFor(() => put(watching, 1), { interval: 200, timeout: 30_000 });
  await expect(put(other, 1)).rejects.toThrow("database space exceeded");
});

/** Adds `root` with the password `secret`, and enables authentication. */
async function turnAuthOn(client: GrpcClient): Promise<void> {
  await client.unary(AuthService.userAdd, { name: "root", password: "secret" });
  await client.unary(AuthService.roleAdd, { name: "root" });
  await client.unary(AuthService.userGrantRole, { user: "root", role: "root" });
  await client.unary(AuthService.authEnable, {});
}

test("--bcrypt-cost and --auth-token-ttl: what a password costs, and how long a login holds", async () => {
  const { client, dataDir } = await startMember("--bcrypt-cost=5", "--auth-token-ttl=1");
  await turnAuthOn(client);
  const segment = join(dataDir, "member/wal/0000000000000000-0000000000000000.wal");
  const log = readFileSync(segment, "latin1");
  const hash = (cost: string): string => btoa(`$2a$${cost}`);
  expect([log.includes(hash("05")), log.includes(hash("10"))]).toEqual([true, false]);
  const { token } = await client.unary(AuthService.authenticate, {
    name: "root",
    password: "secret",
  });
  const metadata = { token };
  const list = () => client.unary(AuthService.userList, {}, { metadata });
  await list();
  // Each call renews the token, so the pause must exceed its TTL.
  const ended = () => expect(list()).rejects.toThrow("invalid auth token");
  await vi.waitFor(ended, { interval: 2500, timeout: 30_000 });
});

/** How many values a histogram of the member has. */
const countOf = (url: string, histogram: string) => readMetric(url, `${histogram}_count`);

test("--backend-batch-interval and --backend-batch-limit decide when the store is committed", async () => {
  const key = bytes("k");
  const usual = await startMember();
  const limited = await startMember("--backend-batch-interval=1h", "--backend-batch-limit=50");
  const commits = ({ clientUrl }: typeof usual): Promise<number> =>
    countOf(clientUrl, "etcd_disk_backend_commit_duration_seconds");
  const putUntilCommit = async (member: typeof usual, puts: number): Promise<void> => {
    const before = await commits(member);
    for (let put = 0; put < puts; put++) await member.client.unary(KVService.put, { key });
    await expect.poll(() => commits(member)).toBeGreaterThan(before);
  };
  await putUntilCommit(usual, 1);
  const before = await commits(limited);
  await limited.client.unary(KVService.put, { key });
  for (let round = 0; round < 2; round++) await putUntilCommit(usual, 1);
  expect(await commits(limited)).toBe(before);
  await putUntilCommit(limited, 50);
});

test("--compaction-batch-limit and --compaction-sleep-interval slow compactions down", async () => {
  const key = bytes("k");
  const compaction = { revision: 20, physical: true };
  const limit = "--compaction-batch-limit=2";
  const limited = await startMember(limit);
  for (let put = 0; put < 20; put++) await limited.client.unary(KVService.put, { key });
  await limited.client.unary(KVService.compact, compaction);
  const slices = "etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds";
  expect(await countOf(limited.clientUrl, slices)).toBeGreaterThan(8);

  const { client } = await startMember(limit, "--compaction-sleep-interval=1h");
  for (let put = 0; put < 20; put++) await client.unary(KVService.put, { key });
  for (const _ of ["first", "repeated"]) {
    const sleeping = client.unary(KVService.compact, compaction, { deadlineMs: 500 });
    await expect(sleeping).rejects.toThrow("DEADLINE_EXCEEDED");
  }
});
