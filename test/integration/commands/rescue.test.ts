// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough
//
// What can be restored from the store of a member that has lost its WAL or the end of it.

import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { utilProgram } from "../../../src/commands/util/index.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { ownDirectory } from "./member-directory.ts";
import { type Outcome, runOwn } from "./run-ctl.ts";

const SAID = /^Warning: .*may be missing \(last-entry 27\)$/m;
let member = "";
let store = "";
let made = "";

beforeEach(async () => {
  member = await ownDirectory();
  store = join(member, "member/snap/store.lmdb");
  made = join(tempDir(), "made");
});

function run(line: string): Promise<Outcome> {
  return runOwn(utilProgram, line.split(" "));
}

async function keysIn(directory: string): Promise<string> {
  const { code, stdout } = await run(`db iterate-bucket ${directory} key`);
  expect(code).toBe(0);
  return stdout;
}

async function expectSound(directory: string): Promise<void> {
  const { code, stdout } = await run(`check --data-dir ${directory}`);
  expect(code, stdout).toBe(0);
}

test.each(["", "/data.mdb"])("a restore takes a store%s without its WAL", async (file) => {
  const before = readFileSync(join(store, "data.mdb"));
  const files = readdirSync(store);
  const line = `snapshot restore ${store}${file} --data-dir ${made}`;
  const refused = await run(line);
  expect(refused).toMatchObject({ code: 1, stdout: "" });
  expect(refused.stderr).toMatch(/snapshot missing hash but --skip-hash-check=false\n$/);
  for (const format of ["etcdx", "go"]) {
    rmSync(made, { recursive: true, force: true });
    const outcome = await run(`${line} --skip-hash-check --bump-revision 0 --format ${format}`);
    expect(outcome).toMatchObject({ code: 0 });
    expect(outcome.stderr).toMatch(SAID);
    expect(await keysIn(made)).toBe(await keysIn(member));
    await expectSound(made);
    expect(readdirSync(made)).toEqual(["member"]);
  }
  expect(readFileSync(join(store, "data.mdb")).equals(before)).toBe(true);
  expect(readdirSync(store)).toEqual(files);
});

test("called as etcdutl, a restore makes what Go etcd starts on too", async () => {
  const words = ["snapshot", "restore", store, "--skip-hash-check", "--data-dir", made];
  expect(await runOwn({ ...utilProgram, isExact: true }, words)).toMatchObject({ code: 0 });
  expect(readdirSync(join(made, "member/snap"))).toContain("db");
});

test("an export takes a store without its WAL when it is told to", async () => {
  rmSync(join(member, "member/wal"), { recursive: true });
  const line = `export --data-dir ${member} --to ${made}`;
  expect((await run(line)).stderr).toMatch(/no WAL in .*, if the WAL is lost, --without-log\n$/);
  const outcome = await run(`${line} --without-log --storage-version 3.6`);
  expect(outcome).toMatchObject({ code: 0 });
  expect(outcome.stderr).toMatch(SAID);
  expect(await keysIn(made)).toBe(await keysIn(member));
  expect((await run(`db iterate-bucket ${made} meta`)).stdout).toContain('value="3.6.0"');
  await expectSound(made);
});

test("a WAL that ends before its store is not said to be sound, nor to be repaired", async () => {
  const wal = join(member, "member/wal");
  const file = join(wal, readdirSync(wal)[0] ?? "");
  const bytes = readFileSync(file);
  // Record 50, an entry, starts there; replace it by nothing, or by its first bytes.
  const { stdout } = await run(`wal dump --wal-dir ${wal}`);
  const end = Number(/^(\d+) #\d+ entry index=24 /m.exec(stdout)?.[1]);
  for (const torn of [end, end + 9]) {
    writeFileSync(file, bytes.subarray(0, torn));
    for (const line of ["wal repair", "wal repair --apply"]) {
      const outcome = await run(`${line} --data-dir ${member}`);
      expect(outcome.code, outcome.stdout).toBe(3);
      expect(outcome.stdout).toMatch(/has applied entry 27: .*snapshot restore <store>/);
    }
    expect(readFileSync(file).length).toBe(torn);
  }
});
