// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import {
  AuthService,
  KVService,
  LeaseService,
  MaintenanceService,
} from "../../../src/api/gen/etcdserverpb.ts";
import { GrpcCode, rpcErrors } from "../../../src/api/rpc-errors.ts";
import { freePort } from "../../support/harness/free-port.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import { readMetric } from "../../support/harness/metrics.ts";
import { ownProgram, ServiceProcess } from "../../support/harness/service-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { startMember } from "../flags/started-member.ts";

const RULE = "prefix=/t/*/ bytes=100kB";
const overQuota = { code: GrpcCode.resourceExhausted, details: expect.stringContaining(RULE) };

const put = (client: GrpcClient, key: string, valueBytes = 30_000) =>
  client.unary(KVService.put, { key: Buffer.from(key), value: Buffer.alloc(valueBytes) });

const exceeded = (url: string, action: string, labels = {}) =>
  readMetric(url, "etcdx_quota_exceeded_requests_total", { action, ...labels });
const used = (url: string, prefix: string) =>
  readMetric(url, "etcdx_prefix_used_bytes", { prefix });

async function compact(client: GrpcClient): Promise<void> {
  const { header } = await client.unary(KVService.range, { key: Buffer.from("k") });
  await client.unary(KVService.compact, { revision: header?.revision ?? 0, physical: true });
}

test("--prefix-quotas counts history, limits each tenant alone, and follows a compaction", async () => {
  const { client, clientUrl } = await startMember(`--prefix-quotas=${RULE}`, "--client-threads=2");
  for (let count = 0; count < 3; count++) await put(client, "/t/a/k");
  await expect.poll(() => used(clientUrl, "/t/a/")).toBeGreaterThan(90_000);
  expect(await used(clientUrl, "/t/a/")).toBeLessThan(91_000);
  const rejected = () => exceeded(clientUrl, "rejected");
  expect(await rejected()).toBe(0);
  await expect(put(client, "/t/a/k")).rejects.toMatchObject(overQuota);
  const { header } = await put(client, "/t/b/k");
  expect(header?.revision).toBe(5);
  expect(await rejected()).toBe(1);
  await compact(client);
  await expect.poll(() => used(clientUrl, "/t/a/")).toBeLessThan(31_000);
  await put(client, "/t/a/k", 15_000);
  // Below half of the limit, only the rejection shows that the usage must be counted again.
  await expect(put(client, "/t/a/k", 70_000)).rejects.toMatchObject(overQuota);
  await compact(client);
  await expect.poll(() => used(clientUrl, "/t/a/")).toBeLessThan(16_000);
  await put(client, "/t/a/k", 70_000);
  // Within 110% of the limit, the updates that delete Kubernetes objects pass.
  await expect(put(client, "/t/a/k", 20_000)).rejects.toThrow(/ask the operator for one$/);
});

test("--quota-reserve raises no alarm, keeps --quota-exempt-prefixes writable, and ends by itself", async () => {
  const flags = ["--quota-reserve=25%", "--quota-exempt-prefixes=/vital/"];
  const { client, clientUrl } = await startMember("--quota-backend-bytes=4000000", ...flags);
  expect(await exceeded(clientUrl, "rejected", { rule: "reserve" })).toBe(0);
  const noSpace = { details: rpcErrors.noSpace.message };
  const fill = async (): Promise<void> => {
    for (let count = 0; count < 200; count++) await put(client, "k", 100_000);
  };
  await expect(fill()).rejects.toMatchObject(noSpace);
  // This one would exceed the quota too.
  await expect(put(client, "k", 1_400_000)).rejects.toMatchObject(noSpace);
  await put(client, "/vital/k", 100_000);
  await client.unary(LeaseService.leaseGrant, { TTL: 60 });
  await client.unary(KVService.deleteRange, { key: Buffer.from("k") });
  expect((await client.unary(MaintenanceService.alarm, {})).alarms).toEqual([]);
  await compact(client);
  await expect.poll(() => put(client, "k", 100_000)).toHaveProperty("header");
});

test("a caller without the permission to write learns nothing about a quota", async () => {
  const { client, clientUrl } = await startMember(`--prefix-quotas=${RULE}`, "--bcrypt-cost=4");
  await put(client, "/t/a/k", 90_000);
  await expect.poll(() => used(clientUrl, "/t/a/")).toBeGreaterThan(90_000);
  for (const name of ["root", "ann"])
    await client.unary(AuthService.userAdd, { name, password: "p" });
  await client.unary(AuthService.userGrantRole, { user: "root", role: "root" });
  await client.unary(AuthService.authEnable, {});
  const putAs = async (name: string) => {
    const { token } = await client.unary(AuthService.authenticate, { name, password: "p" });
    const request = { key: Buffer.from("/t/a/k"), value: Buffer.alloc(30_000) };
    return client.unary(KVService.put, request, { metadata: { token } });
  };
  await expect(putAs("ann")).rejects.toMatchObject({ details: rpcErrors.permissionDenied.message });
  await expect(putAs("root")).rejects.toMatchObject(overQuota);
});

test("SIGHUP adds rules for stored keys, sets --quota-mode, and removes them", async () => {
  const folder = tempDir();
  const path = join(folder, "etcdx.yml");
  const url = `http://127.0.0.1:${await freePort()}`;
  const fixed = [
    `data-dir: ${join(folder, "data")}`,
    `listen-client-urls: ${url}`,
    `advertise-client-urls: ${url}`,
    `listen-peer-urls: http://127.0.0.1:${await freePort()}`,
  ];
  writeFileSync(path, fixed.join("\n"));
  const service = await ServiceProcess.start([
    ...ownProgram("etcdx"),
    "server",
    `--config-file=${path}`,
  ]);
  const client = new GrpcClient(new URL(url).host);
  onTestFinished(() => client.close());
  const reload = (logged: string, ...lines: readonly string[]): Promise<void> => {
    writeFileSync(path, [...fixed, ...lines].join("\n"));
    process.kill(service.pid, "SIGHUP");
    return service.logged(logged);
  };
  await put(client, "/t/a/k", 200_000);
  await reload(`-> ${RULE}`, `prefix-quotas: ["${RULE}"]`);
  await expect.poll(() => used(url, "/t/a/")).toBeGreaterThan(200_000);
  await expect(put(client, "/t/a/k")).rejects.toMatchObject(overQuota);
  await expect(put(client, "/t/a/k", 1)).rejects.toThrow("raise the limit or set quota-mode: log");
  await reload("must end in /", 'prefix-quotas: ["prefix=/t/* bytes=1MB"]');
  await expect(put(client, "/t/a/k")).rejects.toMatchObject(overQuota);
  await reload("enforce -> log", `prefix-quotas: ["${RULE}"]`, "quota-mode: log");
  await put(client, "/t/a/k");
  expect(await exceeded(url, "logged")).toBe(1);
  await reload("log -> enforce");
  await put(client, "/t/a/k");
  expect(await exceeded(url, "rejected")).toBe(3);
});
