// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { gzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { KVService as Kv, LeaseService as Lease } from "../../../src/api/gen/etcdserverpb.ts";
import { GrpcCode } from "../../../src/api/rpc-errors.ts";
import { utilProgram } from "../../../src/commands/util/index.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { runOwn } from "../commands/run-ctl.ts";
import { startMember } from "../flags/started-member.ts";
import { linesOf, startAudited } from "./audited-member.ts";

const patiently = { timeout: 60_000 };
const search = (...words: string[]) => runOwn(utilProgram, ["audit", "search", ...words]);

function line(second: number, member: string, fields: object): string {
  return `${JSON.stringify({ time: `2027-01-31T09:00:0${second}.000Z`, member, ...fields })}\n`;
}

test("--audit-log-on-failure=reject stops writes, but not probes or renewals", async () => {
  const member = await startAudited("--audit-log-on-failure=reject", "--audit-log-read-prefixes=*");
  const { client, file } = member;
  const { ID } = await client.unary(Lease.leaseGrant, { TTL: 600 });
  await expect.poll(() => linesOf(file).length, patiently).toBe(2);
  rmSync(file);
  mkdirSync(file);
  // A batch that still had the file open succeeds.
  const failing = async () => {
    await client.unary(Kv.range, { key: "health" });
    return member.metric("failing");
  };
  await expect.poll(failing, patiently).toBe(1);
  const rejection = { code: GrpcCode.resourceExhausted, details: expect.stringContaining("audit") };
  await expect(client.unary(Kv.put, { key: "a" })).rejects.toMatchObject(rejection);
  await expect(client.unary(Kv.range, { key: "a" })).rejects.toMatchObject(rejection);
  const stream = client.serverStream(Kv.rangeStream, { key: "a" });
  await expect(stream.toArray()).rejects.toMatchObject(rejection);
  await client.unary(Kv.range, { key: "health" });
  expect((await fetch(`${member.clientUrl}/health`)).status).toBe(200);
  const renewals = client.bidi(Lease.leaseKeepAlive);
  renewals.end({ ID });
  expect(await renewals.toArray()).toMatchObject([{ TTL: 600, header: { revision: 1 } }]);
  expect(await member.metric("rejected_requests_total")).toBe(3);
  rmSync(file, { recursive: true });
  expect((await member.records()).at(-1)).toMatchObject({ op: "get", key: "health" });
});

test("--audit-log-max-size rotates, and --audit-log-max-files deletes the oldest", async () => {
  const file = join(tempDir(), "audit.log");
  for (const name of [".000009.gz", ".000010", ".1"]) writeFileSync(file + name, "");
  writeFileSync(file, "\n".repeat(1024 * 1024));
  const flags = ["--audit-log-max-size=1MiB", "--audit-log-max-files=2"];
  await (await startMember(`--audit-log=${file}`, ...flags)).stop();
  const names = readdirSync(dirname(file)).sort();
  expect(names).toEqual([
    ".audit.log.rotated",
    "audit.log",
    "audit.log.000010",
    "audit.log.000011",
    "audit.log.1",
  ]);
  expect(linesOf(file)).toMatchObject([{ op: "audit.start" }, { op: "audit.stop" }]);
});

test("a line torn by a crash spoils no other, and the search tells of the gap", async () => {
  const file = join(tempDir(), "audit.log");
  await (await startMember(`--audit-log=${file}`)).stop();
  writeFileSync(file, `${JSON.stringify(linesOf(file)[0])}\n{"time":"20`);
  const member = await startMember(`--audit-log=${file}`);
  await member.client.unary(Kv.put, { key: "a" });
  await member.stop();
  const { stdout, stderr } = await search(file, "--key=a");
  expect(stdout).toMatch(/^\S+ put key=a address=\S+ revision=2 result=ok member=\w+\n$/);
  expect(stderr).toContain("did not close its log");
  expect(stderr).toContain("skipped line 2:");
});

test.each([
  [["--audit-log=/no/such/audit.log"], "cannot open --audit-log /no/such/audit.log"],
  [["--audit-log=."], "not a regular file"],
  [["--audit-log-on-failure=reject"], "needs --audit-log"],
  [["--audit-log=a", "--audit-log-on-failure=block"], "must be drop or reject"],
  [["--audit-log=a", "--audit-log-max-size=100"], "1MiB or more"],
])("a member does not start with %j", async (flags, message) => {
  await expect(startMember(...flags)).rejects.toThrow(message);
});

test("the search merges members and rotated files, however they were saved", async () => {
  const [a, b] = [join(tempDir(), "a.log"), join(tempDir(), "b.log")];
  const range = { op: "delete", key: "/app/", range_end: "/app0", result: "ok" };
  writeFileSync(
    `${a}.000001.gz`,
    gzipSync(line(1, "a", { op: "put", key: "/app/x", revision: 7 })),
  );
  writeFileSync(
    a,
    `\ufeff${line(3, "a", { ...range, user: "al\u001bice" })}`.replace("\n", "\r\n"),
  );
  const second =
    line(2, "b", { op: "delete", key: "/app0", address: "[::1]:5", certificate: "bob" }) +
    line(4, "b", { op: "delete", key: "/", range_end: "\0", result: "denied" }) +
    line(5, "b", { op: "audit.dropped", dropped: 12 });
  writeFileSync(b, `\ufeff${second}`, "utf16le");
  const seconds = async (...words: string[]): Promise<string> => {
    const { stdout } = await search(b, `${a}.000001.gz`, a, "-w", "json", ...words);
    return [...stdout.matchAll(/"time":"[^"]*:0(\d)\.000Z/g)].map(([, digit]) => digit).join("");
  };
  expect(await seconds()).toBe("12345");
  expect(await seconds("--key=/app/x")).toBe("134");
  expect(await seconds("--key=/app0")).toBe("24");
  expect(await seconds("--prefix=/app/", "--op=delete", "--result=ok")).toBe("3");
  expect(await seconds("--user=bob", "--address=::1")).toBe("2");
  expect(await seconds("--rev=7")).toBe("1");
  expect(await seconds("--since=2027-01-31T09:00:02Z", "--until=2027-01-31T09:00:03Z")).toBe("23");
  expect((await search(a)).stdout).toContain('user="al\\x1bice"');
  expect(await search(b, "--key=none", "-w", "json")).toMatchObject({
    code: 7,
    stdout: expect.stringMatching(/^{"incomplete":.*member b dropped 12 records/m),
  });
  writeFileSync(b, "a server log\n");
  for (const [words, message] of [
    [[b], "has no audit records"],
    [[dirname(b)], "is a directory"],
    [[`${b}x`], "cannot read"],
    [[a, "--op=del"], 'unknown --op "del"'],
  ] as const) {
    const { code, stderr } = await search(...words);
    expect([code === 0, stderr]).toEqual([false, expect.stringContaining(message)]);
  }
});
