// SPDX-License-Identifier: Apache-2.0
//
// etcd and etcdx compute the same hash for a store that was restored several times with a revision bump.

import { cpSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { KVService, MaintenanceService } from "../../src/api/gen/etcdserverpb.ts";
import { encodeRevision } from "../../src/base/revision-key.ts";
import { BoltReader } from "../../src/core/bolt/index.ts";
import { copyDatabase, writeDatabase } from "../../src/core/etcd-db/index.ts";
import { NodeDisk } from "../../src/platform/node-disk.ts";
import { GrpcClient } from "../support/harness/grpc-client.ts";
import {
  etcdxCommand,
  genuineCommand,
  type ServerCommand,
} from "../support/harness/server-command.ts";
import { ServerProcess } from "../support/harness/server-process.ts";
import { tempDir } from "../support/harness/temp-dir.ts";
import { genuineEtcdutl, runEtcdutl } from "./etcdutl-process.ts";
import { runEtcdx } from "./etcdx-process.ts";

const ETCD = genuineCommand() as ServerCommand;
const FAST = ["--heartbeat-interval=10", "--election-timeout=100"];
const MARKED = ["--bump-revision=1000", "--mark-compacted"];
const LONG = { timeout: 300_000 };
const newPath = (): string => join(tempDir(), "new");

async function run(...words: string[]): Promise<void> {
  const { status, stderr } = await runEtcdx(words);
  expect(status, stderr).toBe(0);
}

async function withMember<T>(
  command: ServerCommand,
  dataDir: string,
  work: (client: GrpcClient, endpoint: string) => Promise<T>,
) {
  const server = await ServerProcess.start(command, { dataDir, args: FAST });
  const client = new GrpcClient(server.endpoint);
  try {
    return await work(client, server.endpoint);
  } finally {
    client.close();
    await server.kill("SIGTERM");
  }
}

/** Writes a key with etcdx, and returns a snapshot. */
function writeAndSave(dataDir: string): Promise<string> {
  return withMember(etcdxCommand(), dataDir, async (client, endpoint) => {
    const file = newPath();
    await client.unary(KVService.put, { key: Buffer.from(file) });
    await run("ctl", "snapshot", "save", file, `--endpoints=${endpoint}`);
    return file;
  });
}

async function restore(file: string, ...flags: string[]): Promise<string> {
  const dataDir = newPath();
  await run("util", "snapshot", "restore", file, `--data-dir=${dataDir}`, ...flags);
  return dataDir;
}

/** The hashes of a copy of a directory in etcd's format, before and after a compaction. */
function hashesOf(command: ServerCommand, dataDir: string): Promise<number[]> {
  const copy = newPath();
  cpSync(dataDir, copy, { recursive: true });
  return withMember(command, copy, async (client) => {
    const before = await client.unary(MaintenanceService.hashKV, {});
    const { header } = await client.unary(KVService.put, { key: Buffer.from("last") });
    await client.unary(KVService.compact, { revision: header?.revision ?? 0, physical: true });
    return [before.hash, (await client.unary(MaintenanceService.hashKV, {})).hash];
  });
}

const bothHashes = (dataDir: string) =>
  Promise.all([hashesOf(ETCD, dataDir), hashesOf(etcdxCommand(), dataDir)]);

test.each([[[]], [MARKED]])(
  "three restores with the flags %j give etcd's hashes",
  LONG,
  async (flags) => {
    let file = await writeAndSave(newPath());
    for (let count = 0; count < 2; count++)
      file = await writeAndSave(await restore(file, ...flags));
    const [theirs, ours] = await bothHashes(await restore(file, ...flags, "--format=go"));
    expect(ours).toEqual(theirs);
    expect(await hashesOf(etcdxCommand(), await restore(file, ...flags))).toEqual(theirs);
  },
);

test(
  "a second restore by etcdutl gives etcd's hashes, and the first one's revisions stay compacted",
  LONG,
  async () => {
    const file = await writeAndSave(await restore(await writeAndSave(newPath())));
    const dataDir = newPath();
    const words = ["snapshot", "restore", file, `--data-dir=${dataDir}`, ...MARKED];
    expect(runEtcdutl(genuineEtcdutl() ?? "", words).status).toBe(0);
    const [theirs, ours] = await bothHashes(dataDir);
    expect(ours).toEqual(theirs);

    const again = newPath();
    expect(
      (await runEtcdx(["util", "snapshot", "restore", file, `--data-dir=${again}`])).stderr,
    ).toContain("up to revision 1000000002, counts as compacted");
    await withMember(etcdxCommand(), again, async (client) => {
      const read = (revision: number) =>
        client.unary(KVService.range, { key: Buffer.from("a"), revision });
      for (const skipped of [50, 1_000_000_050])
        await expect(read(skipped)).rejects.toThrow("compacted");
      await read(1_000_000_003);
    });
  },
);

test(
  "a store with two bumps, as 0.9.0 built it, keeps its hash until another restore repairs it",
  LONG,
  async () => {
    const disk = new NodeDisk();
    const file = newPath();
    writeFileSync(file, "");
    const source = disk.open(
      await writeAndSave(await restore(await writeAndSave(newPath()))),
      "read",
    );
    const target = disk.open(file, "write");
    const puts = [{ key: encodeRevision(2_000_000_003, 0), value: new Uint8Array(0) }];
    writeDatabase(target, (writer) =>
      copyDatabase(new BoltReader(source), writer, new Map([["key", { puts }]])),
    );
    for (const each of [source, target]) each.close();

    const flags = ["--skip-hash-check", "--format=go"];
    const [theirs, ours] = await bothHashes(await restore(file, ...flags, "--bump-revision=0"));
    expect(ours?.[1]).not.toBe(theirs?.[1]);
    const [repaired, alsoRepaired] = await bothHashes(await restore(file, ...flags));
    expect(alsoRepaired).toEqual(repaired);
  },
);
