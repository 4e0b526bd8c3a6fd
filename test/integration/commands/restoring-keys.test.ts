// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough
//
// The commands that write earlier values back keep leases and bytes, and those that read history.

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { ctlProgram } from "../../../src/commands/ctl/index.ts";
import { startEtcd } from "../../../src/library/embed.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { type RunOptions, runOwn } from "./run-ctl.ts";

let server: Awaited<ReturnType<typeof startEtcd>>;
beforeAll(async () => {
  server = await startEtcd();
});
afterAll(() => server.stop());

async function run(line: string, options: RunOptions = {}): Promise<string> {
  const words = ["--endpoints", server.clientUrls[0] ?? "", ...line.split(" ")];
  const { code, stdout, stderr } = await runOwn(ctlProgram, words, options);
  return code === 0 ? stdout + (line.startsWith("dump") ? "" : stderr) : `failed: ${stderr}`;
}

const grant = async () => (await run("lease grant 600")).split(" ")[1] ?? "";
const stored = async (key: string) => JSON.parse((await run(`dump ${key}`)) || "null");
const load = (flags: string, stdin: string) => run(`load${flags}`, { stdin });

test("undo restores the lease together with the value", async () => {
  const lease = await grant();
  await run("put u1 good");
  await run(`put u1 bad --lease ${lease}`);
  expect(await run("undo u1 --dry-run")).toMatch(/^Would restore u1 to revision \d+\n$/);
  expect(await stored("u1")).toEqual({ key: "u1", value: "bad", lease });
  await run("undo u1");
  expect(await stored("u1")).toEqual({ key: "u1", value: "good" });
  expect(JSON.parse(await run("undo u1 -w json"))).toMatchObject({ deleted: false, lease });
  expect(await stored("u1")).toEqual({ key: "u1", value: "bad", lease });
});

test("undo revives the key of an expired lease only when asked to", async () => {
  const lease = await grant();
  await run(`put u2 held --lease ${lease}`);
  await run(`lease revoke ${lease}`);
  expect(await run("undo u2")).toContain(`lease ${lease}, which has expired`);
  expect(await stored("u2")).toBeNull();
  await run("undo u2 --drop-expired-leases");
  expect(await stored("u2")).toEqual({ key: "u2", value: "held" });
});

test("undo --rev never deletes", async () => {
  await run("put u3 1");
  expect(await run("undo u3 --rev 1")).toContain("did not exist at revision 1");
  expect(await run("undo u3 --rev -1")).toContain("is negative");
  expect(await stored("u3")).toEqual({ key: "u3", value: "1" });
});

test("load keeps live leases, and names the keys of expired ones", async () => {
  const [live, expired] = [await grant(), await grant()];
  await run(`put l1/large ${"x".repeat(300_000)} --lease ${live}`);
  await run(`put l1/changed old --lease ${live}`);
  await run(`put l1/lock held --lease ${expired}`);
  await run("put l1/permanent old");
  const dump = await run("dump l1/");
  await run(`lease revoke ${expired}`);
  await run("put l1/changed new");
  await run(`put l1/permanent new --lease ${live}`);
  const before = await run("dump l1/");
  expect(await load(" --dry-run", dump)).toMatch(
    /^l1\/changed\nl1\/permanent\n2 keys written, 1 unchanged \(dry run\)/,
  );
  expect(await run("dump l1/")).toBe(before);
  expect(await load(" -w json", dump)).toBe(
    '{"written":2,"unchanged":1,"leases_left_out":1,"skipped":1}\n' +
      "skipped, its lease has expired: l1/lock\nlease dropped: l1/permanent\n",
  );
  expect(await run("dump l1/")).toBe(dump.replace(/{"key":"l1\/lock".*\n/, ""));
  expect(await load(" --drop-expired-leases", dump)).toContain("lease dropped: l1/lock");
  expect(await stored("l1/lock")).toEqual({ key: "l1/lock", value: "held" });
});

test("load revives a released lock only when asked to", async () => {
  const lease = await grant();
  await run(`put l4/${lease} held --lease ${lease}`);
  const dump = await run("dump l4/");
  await run(`del l4/${lease}`);
  expect(await load("", dump)).toContain(`skipped, a lock or election: l4/${lease}`);
  expect(await stored("l4/")).toBeNull();
  await load(" --include-locks", dump);
  expect(await run("dump l4/")).toBe(dump);
});

test.each([
  ['{"key":"l2","value_base64":"***"}', "not valid base64"],
  ['{"key":"l2","value_base64":"YQ==YQ=="}', "not valid base64"],
  ['{"key":"l2","value_base64":"Y"}', "not valid base64"],
  ['{"key_base64":"bDI!","value":""}', "not valid base64"],
  ['{"key":"l2","value":"a","value_base64":"Yg=="}', "both"],
  ['{"key":"l2","value":"a","lease":17}', "hexadecimal"],
  ['{"key":"l2","create_revision":2,"mod_revision":2,"value":"YQ=="}', "get -w json"],
])("load rejects %s", async (line, reason) => {
  expect(await load("", line)).toMatch(new RegExp(`^failed: Error: line 1: .*${reason}`));
  expect(await stored("l2")).toBeNull();
});

test.each([
  ["UTF-8", (text: string) => Buffer.from(text)],
  ["UTF-16LE", (text: string) => Buffer.from(text, "utf16le")],
  ["UTF-16BE", (text: string) => Buffer.from(text, "utf16le").swap16()],
])("load reads %s with a byte order mark and CRLF", async (name, encode) => {
  const file = join(tempDir(), "dump.jsonl");
  writeFileSync(file, encode(`\ufeff{"key":"l3/${name}","value":"é"}\r\n`));
  expect(await run(`load ${file}`)).toBe("1 key written, 0 unchanged\n");
  expect(Buffer.from(await run(`get l3/${name} --print-value-only`), "latin1").toString()).toBe(
    "é\n",
  );
});

test.each([
  ["a\r\nb", "\\r\\n"],
  ["a\r\nb\r", "\\r\\n"],
  ["a\r", "\\n"],
])("edit does not change %j if the editor only appends %s", async (value, added) => {
  await run("put e1", { stdin: value });
  const environment = { VISUAL: `printf '${added}' >>` };
  expect(await run("edit e1", { environment })).toBe("no changes\n");
});

test("du counts history, also of deleted folders and in a snapshot", async () => {
  for (const value of ["1111", "2222", "33"]) await run(`put d/busy/k ${value}`);
  await run("put d/gone/k 12345");
  await run("del d/gone/k");
  await run("put d/quiet/k 1");
  expect(await run("du d/")).toBe("10\t1\td/busy/\n10\t1\td/quiet/\n20\t2\td/\n");
  const expected = "34\t1\t24\td/busy/\n21\t0\t21\td/gone/\n10\t1\t0\td/quiet/\n65\t2\t45\td/\n";
  expect(await run("du d/ --history")).toBe(expected);
  const file = join(tempDir(), "snapshot.db");
  await run(`snapshot save ${file}`);
  expect(await run(`du d/ --history --snapshot ${file}`)).toBe(expected);
});

test("diff rejects a time in the future", async () => {
  expect(await run("diff --since 2999-01-01")).toContain("is in the future");
});

test("history works when nothing was written since the compaction", async () => {
  const { revision } = JSON.parse(await run("put h1 1 -w json")).header;
  await run(`compaction ${revision}`);
  expect(await run("history h1")).toContain(`oldest available revision: ${revision}`);
  expect(await run("undo never")).toContain("the key does not exist");
});
