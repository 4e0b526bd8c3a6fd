// SPDX-License-Identifier: Apache-2.0
// @module-tag essential
//
// One test for each main job of the product, with the built programs as processes. They are the only
// such tests in `npm test`; the folders beside this file test each subject in depth.

import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { TestCluster } from "../support/harness/cluster.ts";
import { etcdxCommand } from "../support/harness/server-command.ts";
import { tempDir } from "../support/harness/temp-dir.ts";
import { archivedMember, connected } from "./backups/archived-member.ts";
import { runOther } from "./commands/run-ctl.ts";

const PROGRAM = [process.execPath, join(import.meta.dirname, "../../bin/etcdx")];

/** Runs `etcdx`, which must succeed, and returns its output. */
async function etcdx(...words: readonly string[]): Promise<string> {
  const { ETCDX_CONFIG_DIR = "", ETCDX_CACHE_DIR = "" } = process.env;
  const environment = { ETCDX_CONFIG_DIR, ETCDX_CACHE_DIR };
  const { code, stdout, stderr } = await runOther(PROGRAM, words, { environment });
  expect(code, stderr).toBe(0);
  return stdout;
}

test("ctl puts a key and gets it", async () => {
  const at = `--endpoints=${(await connected()).clientUrl}`;
  expect(await etcdx("ctl", "put", "/app/a", "1", at)).toBe("OK\n");
  expect(await etcdx("ctl", "get", "/app/a", at)).toBe("/app/a\n1\n");
});

test("three members survive a kill of their leader, which then catches up", async () => {
  const members = [etcdxCommand(), etcdxCommand(), etcdxCommand()];
  const cluster = await TestCluster.start(members, tempDir(), { hasDefaultTimeouts: true });
  onTestFinished(() => cluster.dispose());
  const leader = await cluster.leader();
  const ctl = (at: number, ...words: readonly string[]) =>
    etcdx("ctl", ...words, `--endpoints=${cluster.endpoints[at]}`, "--command-timeout=60s");
  await ctl(leader, "put", "a", "before");
  await cluster.kill(leader);
  await ctl(await cluster.leader(), "put", "b", "after");
  await cluster.run(leader);
  expect(await ctl(leader, "get", "a", "c", "--consistency=s")).toBe("a\nbefore\nb\nafter\n");
});

test("a snapshot restores the keys of its moment", async () => {
  const { clientUrl, etcd } = await connected();
  const [file, dataDir] = [join(tempDir(), "snapshot.db"), join(tempDir(), "restored")];
  await etcd.put("/app/a", "saved");
  await etcdx("ctl", "snapshot", "save", file, `--endpoints=${clientUrl}`);
  await etcd.put("/app/b", "later");
  await etcdx("util", "snapshot", "restore", file, `--data-dir=${dataDir}`);
  expect(await (await connected(`--data-dir=${dataDir}`)).values("/")).toBe("/app/a=saved");
});

test("an undo brings deleted and compacted keys back from the backups", async () => {
  const { clientUrl, etcd, ctl, values, directory, archived } = await archivedMember();
  await etcd.put("/app/a", "1");
  await etcd.put("/app/b", "2");
  await ctl("del", "--prefix", "/app/");
  await etcd.put("/other", "3");
  await archived(5);
  expect((await ctl("compaction", "5")).code).toBe(0);
  const sources = [`--endpoints=${clientUrl}`, `--from=${directory}`];
  await etcdx("undo", "--prefix", "/app/", "--to=3", "--yes", ...sources);
  expect(await values("/")).toBe("/app/a=1 /app/b=2 /other=3");
});

test("top shows the member and its revision", async () => {
  const { clientUrl, etcd } = await connected();
  await etcd.put("a", "1");
  const screen = await etcdx("top", "--once", `--endpoints=${clientUrl}`);
  expect(screen).toMatch(/^ HEALTHY {2}1\/1 up, tolerates 0 failures +revision 2$/m);
  expect(screen).toMatch(/^ {3}\S+ +leader +3\./m);
});
