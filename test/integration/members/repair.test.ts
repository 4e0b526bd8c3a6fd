// SPDX-License-Identifier: Apache-2.0
// @module-tag consensus
//
// What the damage campaign leaves out: a repair while the others are no quorum, and a member that
// cannot rejoin.

import { existsSync, readFileSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { listRecords } from "../../../src/core/wal/testing/list-records.ts";
import { dataPaths, markCorruption, markRunning } from "../../../src/member/index.ts";
import { verifyWal } from "../../../src/offline/wal/verify.ts";
import { NodeDisk } from "../../../src/platform/node-disk.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import {
  clientOf,
  freshDataDir,
  ownServer,
  pretendPurge,
  put,
  putMany,
  startIn,
  storedKeys,
} from "./members.ts";

test("a member whose WAL lost an acknowledged write forms no quorum with one that lags", async () => {
  const commands = [ownServer(), ownServer(), ownServer()];
  const cluster = await TestCluster.start(commands, tempDir(), { args: ["--rejoin"] });
  onTestFinished(() => cluster.dispose());
  await cluster.lead(0);
  await cluster.kill(2);
  await cluster.ask(0, (client) => put(client, "acknowledged"));
  await Promise.all([cluster.kill(0), cluster.kill(1)]);
  const paths = dataPaths(cluster.member(1).dataDir, undefined);
  const records = listRecords(new NodeDisk(), paths.wal);
  const write = records.find(({ data }) => Buffer.from(data).includes("acknowledged"));
  truncateSync(write?.file ?? "", write?.offset);
  const { findings } = await verifyWal({ disk: new NodeDisk(), dataDir: paths.data, walDir: "" });
  expect(findings.list.map(({ problem }) => problem).join()).toContain("it was synced up to");

  await Promise.all([cluster.begin(1), cluster.begin(2)]);
  await cluster.member(1).process?.logged("1 of the 2 other voters respond");
  expect(existsSync(join(paths.member, "previous"))).toBe(false);

  await cluster.run(0);
  await cluster.sameHash();
  expect(await cluster.ask(1, storedKeys)).toEqual(new Set(["acknowledged"]));
  expect(existsSync(join(paths.member, "previous/member/snap/store.lmdb"))).toBe(true);
});

test("members that have all reported corruption check their own stores, and start", async () => {
  const commands = [ownServer(), ownServer(), ownServer()];
  const args = ["--rejoin", "--snapshot-count=5", "--log-level=info"];
  const cluster = await TestCluster.start(commands, tempDir(), { args });
  onTestFinished(() => cluster.dispose());
  await cluster.ask(0, (client) => putMany(client, "key", 20));
  const keys = await cluster.ask(0, storedKeys);
  for (const { process } of cluster.members) await process?.logged("saved snapshot");
  await Promise.all([0, 1, 2].map((at) => cluster.kill(at)));
  for (const { dataDir } of cluster.members) {
    markCorruption(new NodeDisk(), dataPaths(dataDir, undefined), {
      kind: "damaged",
      report: "a fault that all share",
    });
  }
  await Promise.all([0, 1, 2].map((at) => cluster.run(at)));
  await cluster.sameHash();
  expect(await cluster.ask(0, storedKeys)).toEqual(keys);
});

const REMEDY = /data\.mdb is corrupt: .*--rejoin.*etcdx util recover --salvage/;

/** The directory of a single member, in which the value of `k0` is corrupt. */
async function corruptDataDir(args: readonly string[]): Promise<string> {
  const dataDir = freshDataDir();
  const flags = ["--snapshot-count=5", "--log-level=info", ...args];
  const server = await startIn(dataDir, { args: flags });
  const client = clientOf(server);
  for (let at = 0; at < 20; at++) await put(client, `k${at}`, `<${at}>`.repeat(2000));
  await server.logged("saved snapshot");
  await server.kill("SIGTERM");
  pretendPurge(dataDir);
  const { storeFile } = dataPaths(dataDir, undefined);
  const bytes = readFileSync(storeFile);
  bytes.write("!", bytes.indexOf("<0><0>"));
  writeFileSync(storeFile, bytes);
  return dataDir;
}

async function expectServing(dataDir: string, args: readonly string[]): Promise<void> {
  const server = await startIn(dataDir, { args });
  await server.logged("found corruption in the store");
  const { kvs } = await clientOf(server).unary(KVService.range, { key: Buffer.from("k1") });
  expect(Buffer.from(kvs[0]?.value ?? []).toString()).toBe("<1>".repeat(2000));
}

test("a start after a crash finds a corrupt page, and without peers serves the other keys", async () => {
  const dataDir = await corruptDataDir(["--rejoin"]);
  // After a real crash the start would need the page, to complete the index.
  markRunning(new NodeDisk(), dataPaths(dataDir, undefined));
  await expectServing(dataDir, ["--rejoin"]);
});

test("without --rejoin, a read of a corrupt page fails, and the log has the remedy", async () => {
  const dataDir = await corruptDataDir([]);
  const server = await startIn(dataDir, { args: ["--rejoin=false"] });
  await expect(clientOf(server).unary(KVService.range, { key: Buffer.from("k0") })).rejects.toThrow(
    "its store is corrupt",
  );
  await server.logged("found corruption in the store");
  await server.kill("SIGTERM");
  expect(server.log).toMatch(REMEDY);
  await expectServing(dataDir, []);
});
