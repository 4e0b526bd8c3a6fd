// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { KVService, LeaseService } from "../../../src/api/gen/etcdserverpb.ts";
import { ActivityService } from "../../../src/api/gen/etcdx.ts";
import { GrpcCode } from "../../../src/api/rpc-errors.ts";
import { checkConfig } from "../../../src/server/config/index.ts";
import { freePort } from "../../support/harness/free-port.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import { metricsText } from "../../support/harness/metrics.ts";
import { ownProgram, ServiceProcess } from "../../support/harness/service-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { type StartedMember, startMember } from "../flags/started-member.ts";

/** One request, and the next in 1,000 s. */
const RULE = "address=127.0.0.0/8 requests=0.001";
const KEY = { key: Buffer.from("a") };

async function metric({ clientUrl }: StartedMember): Promise<string[]> {
  const text = await metricsText(clientUrl);
  return text.split("\n").filter((line) => line.startsWith("etcdx_rate_limited_requests_total"));
}

test.each([0, 2])("--rate-limits rejects before proposing, with %i threads", async (threads) => {
  const member = await startMember(`--rate-limits=${RULE}`, `--client-threads=${threads}`);
  const { client, clientUrl } = member;
  await client.unary(ActivityService.load, {});
  const { ID } = await client.unary(LeaseService.leaseGrant, { TTL: 60 });
  await expect(client.unary(KVService.put, KEY)).rejects.toMatchObject({
    code: GrpcCode.resourceExhausted,
    details: expect.stringContaining(RULE),
  });
  const json = await fetch(`${clientUrl}/v3/kv/put`, { method: "POST", body: '{"key":"YQ=="}' });
  expect(json.status).toBe(429);
  const renewals = client.bidi(LeaseService.leaseKeepAlive);
  renewals.end({ ID });
  expect(await renewals.toArray()).toMatchObject([{ TTL: 60, header: { revision: 1 } }]);
  await client.unary(LeaseService.leaseRevoke, { ID });
  expect(await metric(member)).toEqual([
    expect.stringMatching(/(?=.*rule="address=127.0.0.0\/8")(?=.*action="rejected").* 2$/),
  ]);
});

test("a client over its limit can delete a leased key, as Go's Unlock and Resign do", async () => {
  const { client } = await startMember("--rate-limits=address=* bytes=1KiB");
  const { ID: lease } = await client.unary(LeaseService.leaseGrant, { TTL: 600 });
  const [lock, leader] = [{ key: Buffer.from("lock") }, { key: Buffer.from("leader") }];
  // The value overdraws the limit for a quarter of an hour.
  const puts = [
    { ...lock, lease },
    { ...leader, lease },
    { ...KEY, value: Buffer.alloc(1e6) },
  ];
  await client.unary(KVService.txn, { success: puts.map((requestPut) => ({ requestPut })) });
  for (const request of [KEY, { ...lock, rangeEnd: Buffer.from("z") }]) {
    await expect(client.unary(KVService.deleteRange, request)).rejects.toMatchObject({
      code: GrpcCode.resourceExhausted,
    });
  }
  expect(await client.unary(KVService.deleteRange, lock)).toMatchObject({ deleted: 1 });
  const resign = {
    compare: [{ ...leader, target: 1, createRevision: 2 }],
    success: [{ requestDeleteRange: leader }],
  };
  expect(await client.unary(KVService.txn, resign)).toMatchObject({ succeeded: true });
});

test("--rate-limit-mode=log serves, counts and logs once", async () => {
  const member = await startMember(`--rate-limits=${RULE}`, "--rate-limit-mode=log");
  await member.client.unary(ActivityService.load, {});
  for (let at = 0; at < 4; at++) await member.client.unary(KVService.put, KEY);
  const { clients } = await member.client.unary(ActivityService.load, {});
  expect(clients).toMatchObject([{ overLimit: 3 }]);
  expect(await metric(member)).toEqual([expect.stringMatching(/action="logged".* 3$/)]);
  expect(member.lines.filter(({ message }) => message.includes("rate limit"))).toMatchObject([
    { fields: { address: "127.0.0.1", rule: RULE, mode: "log" } },
  ]);
});

test("the configuration file has a list of rules, and an invalid one is named", () => {
  const path = join(tempDir(), "etcdx.yml");
  const check = (rules: string) => {
    writeFileSync(path, `rate-limits:\n${rules}`);
    return checkConfig([`--config-file=${path}`], {}, readFileSync, { programName: "etcdx" });
  };
  expect(
    check("  - user=a bytes=1MiB\n  - address=* requests=9\n").config?.rateLimits.rules,
  ).toMatchObject([
    { by: "user", match: "a", bytes: 2 ** 20 },
    { by: "address", match: "*", requests: 9 },
  ]);
  expect(JSON.stringify(check("  - user=a speed=9\n").problems)).toContain("unknown limit speed=9");
});

test("SIGHUP adds rules, keeps them if the file is invalid, and removes them", async () => {
  const folder = tempDir();
  const path = join(folder, "etcdx.yml");
  const address = `127.0.0.1:${await freePort()}`;
  const fixed = [
    `data-dir: ${join(folder, "data")}`,
    `listen-client-urls: http://${address}`,
    `advertise-client-urls: http://${address}`,
    `listen-peer-urls: http://127.0.0.1:${await freePort()}`,
  ];
  writeFileSync(path, fixed.join("\n"));
  const command = [...ownProgram("etcdx"), "server", `--config-file=${path}`];
  const service = await ServiceProcess.start(command);
  const client = new GrpcClient(address);
  onTestFinished(() => client.close());
  const reload = (logged: string, ...lines: readonly string[]): Promise<void> => {
    writeFileSync(path, [...fixed, ...lines].join("\n"));
    process.kill(service.pid, "SIGHUP");
    return service.logged(logged);
  };
  const put = () => client.unary(KVService.put, KEY);
  const rejected = { code: GrpcCode.resourceExhausted, details: expect.stringContaining(RULE) };
  await put();

  await reload(`-> ${RULE}`, `rate-limits: ["${RULE}"]`);
  await put();
  await expect(put()).rejects.toMatchObject(rejected);
  await reload("no changes applied", 'rate-limits: ["user=a speed=9"]');
  await expect(put()).rejects.toMatchObject(rejected);
  await reload("enforce -> log", `rate-limits: ["${RULE}"]`, "rate-limit-mode: log");
  await put();
  await reload("log -> enforce");
  await put();
  expect((await put()).header?.revision).toBe(6);
});
