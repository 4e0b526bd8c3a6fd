// SPDX-License-Identifier: Apache-2.0
// @module-tag consensus
//
// Members whose disks return from older copies.

import { cpSync, existsSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { utilProgram } from "../../../src/commands/util/index.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { runOwn } from "../commands/run-ctl.ts";
import { ownServer, put, putMany, storedKeys } from "./members.ts";

/** Copies a stopped member's directory, and returns what puts the copy in its place. */
function copyOf(dataDir: string): () => void {
  cpSync(dataDir, `${dataDir}.copy`, { recursive: true });
  return () => {
    rmSync(dataDir, { recursive: true });
    renameSync(`${dataDir}.copy`, dataDir);
  };
}

/** The first two members have lost the key `paid`, and run again with this many other writes. */
async function withLostWrites(otherWrites: number, args: readonly string[]): Promise<TestCluster> {
  const commands = [ownServer(), ownServer(), ownServer()];
  const cluster = await TestCluster.start(commands, tempDir(), { args });
  onTestFinished(() => cluster.dispose());
  const all = (act: (at: number) => Promise<unknown>, members = [0, 1, 2]) =>
    Promise.all(members.map(act));
  await all((at) => cluster.kill(at));
  const rollBacks = [0, 1].map((at) => copyOf(cluster.member(at).dataDir));
  await all((at) => cluster.run(at));
  await cluster.ask(2, (client) => putMany(client, "earlier", 10));
  await cluster.ask(2, (client) => put(client, "paid"));
  await cluster.kill(2, "SIGTERM");
  await all((at) => cluster.kill(at), [0, 1]);
  for (const rollBack of rollBacks) rollBack();
  await all((at) => cluster.run(at), [0, 1]);
  await cluster.ask(0, (client) => putMany(client, "other", otherWrites));
  return cluster;
}

test.each([
  ["a shorter log", 1, []],
  ["a longer log", 40, []],
  ["only a snapshot", 40, ["--snapshot-count=5", "--snapshot-catchup-entries=1"]],
])("a member keeps its later writes from a leader with %s", async (_name, count, args) => {
  const cluster = await withLostWrites(count, args);
  const { dataDir } = cluster.member(2);
  await cluster.begin(2);
  const first = cluster.member(2).process;
  expect((await first?.exited())?.code).toBe(1);
  expect(first?.log).toContain("lacks writes that this member has committed");
  expect((await cluster.ask(0, storedKeys)).size).toBe(count);

  await cluster.begin(2);
  await cluster.member(2).process?.logged("etcdx util rejoin");
  expect(existsSync(join(dataDir, "member/previous"))).toBe(false);
  expect((await runOwn(utilProgram, ["rejoin", `--data-dir=${dataDir}`])).code).toBe(0);
  await cluster.sameHash();
  const kept = await runOwn(utilProgram, [
    "db",
    "scan-keys",
    join(dataDir, "member/previous"),
    "0",
  ]);
  expect([kept.stdout.includes("paid"), kept.stdout.includes("other")]).toEqual([true, false]);
});

test("a forced start continues with the later writes", async () => {
  const cluster = await withLostWrites(1, []);
  await cluster.begin(2);
  await cluster.member(2).process?.exited();
  await Promise.all([cluster.kill(0), cluster.kill(1)]);
  await cluster.begin(2, ["--force-new-cluster"]);
  expect(await cluster.until("keys", () => cluster.ask(2, storedKeys))).toContain("paid");
});

test("a member serves no older copy while its backups have later writes", async () => {
  const backups = tempDir();
  const args = [`--backup-dir=${backups}`, "--archive", "--log-level=info"];
  const cluster = await TestCluster.start([ownServer()], tempDir(), { args });
  onTestFinished(() => cluster.dispose());
  await cluster.member(0).process?.logged("made a backup");
  await cluster.kill(0, "SIGTERM");
  const rollBack = copyOf(cluster.member(0).dataDir);
  await cluster.run(0);
  await cluster.ask(0, (client) => put(client, "paid"));
  await cluster.kill(0, "SIGTERM");
  rollBack();

  for (const _start of [1, 2]) {
    await cluster.begin(0);
    const refused = cluster.member(0).process;
    expect((await refused?.exited())?.code).toBe(1);
    expect(refused?.log).toMatch(/older copy.*--bootstrap-despite-backups/);
    expect(refused?.log).not.toContain("ready to serve");
  }
  const output = join(tempDir(), "restored.db");
  const restore = ["snapshot", "restore", `--from=${backups}`, "--to=latest", `--output=${output}`];
  await runOwn(utilProgram, restore);
  expect(readFileSync(output, "latin1")).toContain("paid");
  await cluster.begin(0, ["--bootstrap-despite-backups"]);
  expect(await cluster.until("keys", () => cluster.ask(0, storedKeys))).toEqual(new Set());
});
