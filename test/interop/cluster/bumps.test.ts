// SPDX-License-Identifier: Apache-2.0
// @module-tag consensus
//
// etcd and etcdx compute the same hash for a store that was restored with revision bumps.

import { once } from "node:events";
import { cpSync } from "node:fs";
import { request } from "node:http";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { expect, test } from "vitest";
import { KVService, MaintenanceService } from "../../../src/api/gen/etcdserverpb.ts";
import { fetchHash, PeerClient } from "../../../src/server/peers/index.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import {
  etcdxCommand,
  genuineCommand,
  type ServerCommand,
} from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { runEtcdx } from "../etcdx-process.ts";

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
  work: (client: GrpcClient, server: ServerProcess) => Promise<T>,
) {
  const server = await ServerProcess.start(command, { dataDir, args: FAST });
  const client = new GrpcClient(server.endpoint);
  try {
    return await work(client, server);
  } finally {
    client.close();
    await server.kill("SIGTERM");
  }
}

const put = (client: GrpcClient, key: string) =>
  client.unary(KVService.put, { key: Buffer.from(key) });
const deleteAll = (client: GrpcClient) =>
  client.unary(KVService.deleteRange, { key: Buffer.of(0), rangeEnd: Buffer.of(0) });

async function compact(client: GrpcClient, revisionsBack = 0): Promise<number> {
  const { header } = await client.unary(MaintenanceService.status, {});
  const revision = (header?.revision ?? 0) - revisionsBack;
  await client.unary(KVService.compact, { revision, physical: true });
  return revision;
}

const hashOf = async (client: GrpcClient, revision = 0) =>
  (await client.unary(MaintenanceService.hashKV, { revision })).hash;

interface History {
  /** What happens before each backup. */
  readonly use: (client: GrpcClient) => Promise<unknown>;
  readonly flags: readonly string[];
}

/** The directories in etcd's format after the first, second and third restore. */
async function* restores({ use, flags }: History): AsyncGenerator<string> {
  let dataDir = newPath();
  for (let count = 0; count < 3; count++) {
    const file = newPath();
    await withMember(etcdxCommand(), dataDir, async (client, { endpoint }) => {
      await use(client);
      await run("ctl", "snapshot", "save", file, `--endpoints=${endpoint}`);
    });
    dataDir = newPath();
    await run(
      "util",
      "snapshot",
      "restore",
      file,
      `--data-dir=${dataDir}`,
      "--format=go",
      ...flags,
    );
    yield dataDir;
  }
}

function copyOf(dataDir: string): string {
  const copy = newPath();
  cpSync(dataDir, copy, { recursive: true });
  return copy;
}

/** The hashes with and without keys, before and after compactions, and those that compactions keep. */
async function hashesOf(client: GrpcClient): Promise<number[]> {
  const hashes = [await hashOf(client)];
  for (let round = 0; round < 2; round++) {
    for (const key of ["a", "b", "a"]) await put(client, key);
    const compacted = await compact(client, 1);
    hashes.push(await hashOf(client, compacted), await hashOf(client));
    await deleteAll(client);
    hashes.push(await hashOf(client));
  }
  return hashes;
}

async function offlineHash(dataDir: string): Promise<number> {
  const { stdout } = await runEtcdx(["util", "hashkv", `--data-dir=${dataDir}`, "-w=json"]);
  return JSON.parse(stdout).hash;
}

const writes = (client: GrpcClient) => put(client, "a");

test.each<[string, History]>([
  ["without compactions", { use: writes, flags: [] }],
  ["with compactions", { use: (client) => writes(client).then(() => compact(client)), flags: [] }],
  ["that are marked as compacted", { use: writes, flags: MARKED }],
  ["without any write", { use: async () => {}, flags: MARKED }],
  [
    "of deleted keys",
    { use: (client) => writes(client).then(() => deleteAll(client)), flags: MARKED },
  ],
])("one to three restores %s give etcd's hashes", LONG, async (_, history) => {
  for await (const dataDir of restores(history)) {
    const [theirDir, ourDir, exported] = [copyOf(dataDir), copyOf(dataDir), newPath()];
    const theirs = await withMember(ETCD, theirDir, hashesOf);
    expect(await withMember(etcdxCommand(), ourDir, hashesOf)).toEqual(theirs);
    expect(await offlineHash(ourDir)).toBe(theirs.at(-1));
    // The export still has the rows of earlier bumps, which etcd's own compactions have removed.
    await run("util", "export", `--data-dir=${ourDir}`, `--to=${exported}`);
    expect(await offlineHash(exported)).toBe(theirs.at(-1));
    expect(await withMember(ETCD, exported, (client) => hashOf(client))).toBe(theirs.at(-1));
  }
});

async function peerHash(peerUrl: string, revision: number): Promise<unknown> {
  const body = JSON.stringify({ revision });
  const options = { headers: { "Content-Length": body.length }, agent: false };
  const [response] = await once(
    request(`${peerUrl}/members/hashkv`, options).end(body),
    "response",
  );
  return json(response);
}

test("after a bump, peers get the hash that clients get", LONG, async () => {
  let dataDir = "";
  for await (const restored of restores({ use: writes, flags: MARKED })) dataDir = restored;
  await withMember(etcdxCommand(), dataDir, async (client, { ports }) => {
    const peerUrl = `http://127.0.0.1:${ports.peer}`;
    await put(client, "b");
    await put(client, "b");
    const revisions = [await compact(client, 1), 0];
    const peerClient = new PeerClient();
    const { header } = await client.unary(MaintenanceService.status, {});
    const question = { clusterId: header?.clusterId ?? 0n, timeoutMs: LONG.timeout };
    for (const revision of revisions) {
      const hash = await hashOf(client, revision);
      expect(await peerHash(peerUrl, revision)).toMatchObject({ hash });
      expect(await fetchHash(peerClient, [peerUrl], { ...question, revision })).toMatchObject({
        hash,
      });
    }
  });
});
