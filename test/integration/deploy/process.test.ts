// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
//
// What scripts and installers do to etcd's process, and where Node's defaults differ from Go's.

import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

const bin = join(import.meta.dirname, "../../../bin");

/** Starts `bin/etcd` after these shell commands. */
async function startAfter(setup: string): Promise<ServerProcess> {
  const words = ["sh", "-c", `${setup}; exec "$0" "$@"`, join(bin, "etcd")];
  const server = await ServerProcess.start({ ...etcdxCommand(), words }, {});
  onTestFinished(() => server.dispose());
  return server;
}

/** Both calls start a thread. */
async function expectThreadsToStart({ endpoint }: ServerProcess): Promise<void> {
  const post = async (path: string, body: string): Promise<string> =>
    (await fetch(`http://${endpoint}/v3/${path}`, { method: "POST", body })).text();
  expect(await post("maintenance/snapshot", "{}")).toContain('"blob"');
  expect(await post("auth/user/add", '{"name":"u","password":"p"}')).toContain('"header"');
}

test("a member has its name and separate arguments, and needs no working directory", async () => {
  const directory = join(tempDir(), "unpacked");
  mkdirSync(directory);
  const server = await startAfter(`cd ${directory}`);
  rmdirSync(directory);
  await expectThreadsToStart(server);
  const words = readFileSync(`/proc/${server.pid}/cmdline`, "utf8").split("\0");
  expect(words.slice(0, 2)).toEqual(["etcd", join(bin, "etcd")]);
});

test("a member works with 16 GiB of address space, and without a home or a temporary directory", async () => {
  const setup = `ulimit -v ${16 * 2 ** 20}; export HOME=/dev/null/home TMPDIR=/dev/null/tmp`;
  await expectThreadsToStart(await startAfter(setup));
});

test.each([
  ["nohup", "SIGTERM"],
  ["env", "SIGHUP"],
])("under %s, a command that gets SIGHUP and then SIGTERM ends by %s", async (wrapper, signal) => {
  const child = spawn(wrapper, [join(bin, "etcdctl"), "txn", "--interactive"]);
  await once(child.stdout, "data");
  child.kill("SIGHUP");
  child.kill("SIGTERM");
  expect(await once(child, "exit")).toEqual([null, signal]);
});

test.each(["etcd", "etcdx", "etcdctl", "etcdutl"])("a copy of %s asks for a link", (name) => {
  const copy = join(tempDir(), name);
  copyFileSync(join(bin, name), copy);
  const { status, stderr } = spawnSync(copy, ["--help"], { encoding: "utf8" });
  expect({ status, stderr }).toEqual({ status: 1, stderr: expect.stringContaining("ln -s") });
});

test.each([["etcd"], ["etcdx", "server"], ["etcdctl"], ["etcdutl"]])(
  "the launcher %s runs no start-up file of the shell, and keeps the caller's variables",
  (name, ...words) => {
    const home = tempDir();
    for (const file of [".bashrc", "env"]) writeFileSync(join(home, file), `echo ${file}`);
    const node = join(home, "node");
    writeFileSync(node, '#!/bin/sh\necho "$f $n $k $v"', { mode: 0o755 });
    const shell = { HOME: home, BASH_ENV: join(home, "env"), SSH_CLIENT: "127.0.0.1 1 22" };
    const own = { f: "1", n: "2", k: "3", v: "4" };
    const env = { PATH: process.env["PATH"], ETCDX_NODE: node, ...shell, ...own };
    expect(spawnSync(join(bin, name), words, { env, encoding: "utf8" }).stdout).toBe("1 2 3 4\n");
  },
);

test("npm's command keeps its path in the command line", () => {
  const program = join(bin, "portable/etcdx.js");
  const hook = join(tempDir(), "hook.cjs");
  writeFileSync(
    hook,
    'process.on("exit", () => console.log(require("fs").readFileSync("/proc/self/cmdline", "utf8")));',
  );
  const env = { ...process.env, NODE_OPTIONS: `--require ${hook}` };
  const { stdout } = spawnSync(process.execPath, [program, "ctl", "version"], {
    argv0: "node",
    env,
    encoding: "utf8",
  });
  expect(stdout).toContain(`${program}\0ctl\0version`);
});

test("help after a group of commands prints the group's help", () => {
  const { status, stdout } = spawnSync(join(bin, "etcdx"), ["ctl", "member", "help"], {
    encoding: "utf8",
  });
  expect({ status, stdout }).toEqual({ status: 0, stdout: expect.stringContaining("promote") });
});
