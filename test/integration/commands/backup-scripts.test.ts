// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough
//
// A script that checks or restores a backup relies on the exit code.

import { execFileSync } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { inCompatMode, ownProgram } from "../../../src/cli/own-program.ts";
import { ctlProgram } from "../../../src/commands/ctl/index.ts";
import { utilProgram } from "../../../src/commands/util/index.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { runOther, runOwn } from "./run-ctl.ts";

const fixture = join(import.meta.dirname, "../../support/fixtures/etcd-3.7.1");
const snapshot = readFileSync(join(fixture, "snapshot.db"));
const util = ownProgram(utilProgram, "etcdx util");
const etcdutl = inCompatMode(utilProgram);

function fileOf(bytes: Uint8Array): string {
  const path = join(tempDir(), "backup.db");
  writeFileSync(path, bytes);
  return path;
}

function run(line: string) {
  const [name = "", ...words] = line.split(" ");
  return runOther([process.execPath, join(import.meta.dirname, "../../../bin", name)], words);
}

test.each([util, etcdutl])(
  "$name fails a snapshot that does not match its hash",
  async (program) => {
    const changed = Buffer.from(snapshot);
    changed[changed.length - 1] = (changed.at(-1) ?? 0) ^ 1;
    const status = (bytes: Uint8Array) => runOwn(program, ["snapshot", "status", fileOf(bytes)]);
    expect(await status(snapshot)).toMatchObject({ code: 0, stderr: "" });
    expect(await status(changed)).toEqual({
      code: 1,
      stdout: "",
      stderr: expect.stringContaining("does not match the sha256 at its end"),
    });
  },
);

test("hashkv fails a snapshot that does not match its hash, except as etcdutl", async () => {
  const changed = Buffer.from(snapshot);
  changed[changed.length - 1] = (changed.at(-1) ?? 0) ^ 1;
  const good = await runOwn(util, ["hashkv", fileOf(snapshot)]);
  expect(good).toMatchObject({ code: 0, stderr: "" });
  expect(await runOwn(util, ["hashkv", fileOf(snapshot.subarray(0, -32))])).toEqual(good);
  expect(await runOwn(etcdutl, ["hashkv", fileOf(changed)])).toEqual(good);
  expect(await runOwn(util, ["hashkv", fileOf(changed)])).toEqual({
    code: 1,
    stdout: "",
    stderr: expect.stringContaining("does not match the sha256 at its end"),
  });
});

test("a missing hash gives exit code 7", async () => {
  const path = fileOf(snapshot.subarray(0, -32));
  expect(await runOwn(util, ["snapshot", "status", path])).toMatchObject({
    code: 7,
    stderr: expect.stringMatching(/^Incomplete: .* has no sha256 at its end/),
  });
  expect((await run(`etcdctl snapshot status ${path}`)).stderr).toContain("has no sha256");
});

test.each(["status", "restore"])("etcdutl snapshot %s names a compressed file", async (command) => {
  const path = fileOf(gzipSync(snapshot));
  const target = command === "restore" ? ["--data-dir", `${path}.etcd`] : [];
  expect(await runOwn(etcdutl, ["snapshot", command, path, ...target])).toMatchObject({
    code: 1,
    stderr: expect.stringContaining(`${path} is compressed (gzip); unpack it with gunzip first`),
  });
});

test.each(["status", "restore"])("snapshot %s names age's armor, and a pipe", async (command) => {
  const armored = fileOf(Buffer.from("-----BEGIN AGE ENCRYPTED FILE-----\nYWdl\n"));
  const pipe = `${armored}.pipe`;
  execFileSync("mkfifo", [pipe]);
  const target = command === "restore" ? ["--data-dir", `${armored}.etcd`] : [];
  for (const [path, text] of [
    [armored, "is encrypted in age's ASCII armor; decrypt it with age -d"],
    [pipe, "is a pipe, which is not supported"],
  ] as const)
    expect(await runOwn(util, ["snapshot", command, path, ...target])).toMatchObject({
      code: 1,
      stderr: expect.stringContaining(`${path} ${text}`),
    });
});

test.each(["etcdctl", "etcdx ctl"])("%s has the snapshot commands of etcd 3.5", async (client) => {
  const path = fileOf(snapshot);
  const { stdout } = await runOwn(util, ["snapshot", "status", path, "-w", "json"]);
  expect(await run(`${client} --endpoints a:1 -w json snapshot status ${path} --cacert c`)).toEqual(
    {
      code: 0,
      stdout,
      stderr: expect.stringMatching(/^Deprecated: Use `etcdutl snapshot status`.* instead\.\n\n$/),
    },
  );
  expect((await run(`${client} snapshot status ${fileOf(Buffer.alloc(9000, 1))}`)).code).toBe(1);
  expect((await run(`${client} snapshot restore ${path} --data-dir ${path}.etcd`)).code).toBe(0);
  const store = client === "etcdctl" ? "db" : "store.lmdb";
  expect(existsSync(`${path}.etcd/member/snap/${store}`)).toBe(true);
});

test.each([ownProgram(ctlProgram, "etcdx ctl"), util])(
  "$name fails an unknown subcommand of every group",
  async (program) => {
    const groups = program.commands.filter((command) => command.run === undefined);
    expect(groups.length).toBeGreaterThan(3);
    for (const { words } of groups) {
      expect(await runOwn(program, [...words, "nosuch"])).toMatchObject({
        code: 1,
        stderr: expect.stringContaining(`"nosuch" for "${program.name} ${words.join(" ")}"`),
      });
      expect((await runOwn(program, words)).code).toBe(0);
    }
    for (const words of [[], ["snapshot"]]) {
      expect((await runOwn(program, ["help", ...words])).code).toBe(0);
      expect((await runOwn(program, ["help", ...words, "nosuch"])).code).toBe(1);
      expect((await runOwn(program, [...words, "--", "nosuch"])).code).toBe(1);
    }
  },
);
