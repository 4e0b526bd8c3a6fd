// SPDX-License-Identifier: Apache-2.0
// @module-tag consensus
//
// `etcdx util recover` after the majority of a cluster was killed while clients were writing, and
// its directories are gone.

import { readdirSync, readFileSync, rmSync } from "node:fs";
import { join, relative } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { ClusterService, KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { utilProgram } from "../../../src/commands/util/index.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { genuineCommand, type ServerCommand } from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { isThorough, sampleOf } from "../../support/harness/thorough.ts";
import { type Outcome, runOwn } from "../commands/run-ctl.ts";
import { clientOf, ownServer, putMany, startIn, storedKeys, writeUntilFailure } from "./members.ts";

const TIMEOUT_MS = 120_000;
const LANES = 8;

function recover(...words: string[]): Promise<Outcome> {
  return runOwn(utilProgram, ["recover", ...words]);
}

async function clusterOf(...commands: ServerCommand[]): Promise<TestCluster> {
  const cluster = await TestCluster.start(commands, tempDir());
  onTestFinished(() => cluster.dispose());
  return cluster;
}

/** Kills all members while clients write through one; returns the acknowledged keys. */
async function killWhileWriting(cluster: TestCluster, at: number): Promise<readonly string[]> {
  const { process } = cluster.member(at);
  if (process === undefined) throw new Error("the member is not running");
  const client = clientOf(process);
  await putMany(client, "before", 100);
  const writing = writeUntilFailure(client, LANES);
  await cluster.until("writes", async () => (await storedKeys(client)).size > 400 || undefined);
  await Promise.all(cluster.members.map((_, each) => cluster.kill(each)));
  return (await writing).acknowledged;
}

/** Every file of a member with its content, except for the lock's, where readers are entered. */
function contentOf(directory: string): Map<string, string> {
  const entries = readdirSync(directory, { recursive: true, withFileTypes: true });
  const files = entries
    .filter((entry) => entry.isFile() && !entry.parentPath.endsWith("/lock"))
    .map((entry) => join(entry.parentPath, entry.name));
  return new Map(
    files.sort().map((path) => [relative(directory, path), readFileSync(path, "latin1")]),
  );
}

test.each(sampleOf(["etcdx", "etcd"], 2))(
  "one directory of three members of %s has every write that reached it",
  async (program) => {
    const command = program === "etcd" ? genuineCommand() : ownServer();
    if (command === undefined) return void orLeftOut(false, "genuine etcd is not built");
    const cluster = await clusterOf(command, command, command);
    const leader = await cluster.leader();
    const used = await recover(cluster.member(leader).dataDir, "--force");
    expect(used).toMatchObject({ code: 1, stdout: "" });
    expect(used.stderr).toMatch(/ is in use by process /);
    const acknowledged = await killWhileWriting(cluster, leader);
    for (const [at, { dataDir }] of cluster.members.entries()) {
      if (at !== leader) rmSync(dataDir, { recursive: true });
    }
    const { dataDir, name, peerUrl } = cluster.member(leader);
    const before = contentOf(dataDir);
    const made = join(tempDir(), "made");
    const { code, stdout, stderr } = await recover(dataDir, "--data-dir", made);
    expect(code, stderr).toBe(0);
    expect(contentOf(dataDir)).toEqual(before);
    expect(stdout).toContain(`etcdx server --name ${name} --data-dir ${made}`);
    expect(stdout).toContain(`--listen-peer-urls ${peerUrl}`);
    expect(
      stdout.match(/^etcdx ctl --endpoints \S+ member add n\d --peer-urls \S+$/gm),
    ).toHaveLength(2);
    // A leader has on its disk whatever it acknowledged.
    const server = await startIn(made);
    const client = clientOf(server);
    const keys = await storedKeys(client);
    expect(acknowledged.filter((key) => !keys.has(key))).toEqual([]);
    const { members } = await client.unary(ClusterService.memberList, {});
    expect(members.map((member) => member.name)).toHaveLength(1);
    const { header } = await client.unary(KVService.range, { key: Uint8Array.of(0) });
    expect(header?.revision).toBeGreaterThan(1_000_000_000n);
  },
  TIMEOUT_MS,
);

test.runIf(orLeftOut(isThorough, "THOROUGH=1 runs it"))(
  "of two directories of five members, the one that was killed last is used",
  async () => {
    const cluster = await clusterOf(...Array.from({ length: 5 }, ownServer));
    const leader = await cluster.leader();
    const early = (leader + 1) % 5;
    await cluster.kill(early);
    const acknowledged = await killWhileWriting(cluster, leader);
    const left = [early, leader].map((at) => cluster.member(at).dataDir);
    const made = join(tempDir(), "made");
    const { code, stdout, stderr } = await recover(...left, "--data-dir", made);
    expect(code, stderr).toBe(0);
    expect(stdout).toContain(`Recovered ${left[1]} to ${made}`);
    const keys = await storedKeys(clientOf(await startIn(made)));
    expect(acknowledged.filter((key) => !keys.has(key))).toEqual([]);
  },
  TIMEOUT_MS,
);
