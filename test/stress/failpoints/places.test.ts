// SPDX-License-Identifier: Apache-2.0
// @module-tag chaos

import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, test } from "vitest";
import { KVService, MaintenanceService, WatchService } from "../../../src/api/gen/etcdserverpb.ts";
import { FAILPOINTS } from "../../../src/base/failpoint-names.ts";
import { runEtcdx } from "../../interop/etcdx-process.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import { freePort } from "../../support/harness/free-port.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import type { ServerCommand } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { sampleOf } from "../../support/harness/thorough.ts";

const root = join(import.meta.dirname, "../../..");
const FOLLOWER = 2;
const key = Buffer.from("k");
/** More than the leader keeps of its log, and than a compaction removes at once. */
const PUTS = 100;
const FLAGS = [
  "--snapshot-count=20",
  "--snapshot-catchup-entries=10",
  "--compaction-batch-limit=10",
];

test("what is published knows no failpoint", () => {
  const folder = join(root, "dist");
  const files = readdirSync(folder, { withFileTypes: true }).filter((entry) => entry.isFile());
  const words = new RegExp(`GOFAIL|[fF]ailpoint|"(?:${FAILPOINTS.join("|")})"`);
  const found = files.filter(({ name }) => words.test(readFileSync(join(folder, name), "latin1")));
  expect(files.length).toBeGreaterThan(10);
  expect(found.map(({ name }) => name)).toEqual([]);
});

beforeAll(() => {
  execFileSync(process.execPath, ["scripts/build.ts", "--failpoints"], { cwd: root });
});

function serverWith(...variables: readonly string[]): ServerCommand {
  const program = [process.execPath, join(root, "test/stress/failpoints/build/bin/etcd")];
  return { name: "etcdx", words: ["env", "ETCD_CLIENT_THREADS=1", ...variables, ...program] };
}

/** A server whose failpoints count and do nothing else. */
function countingServer(port: number): ServerCommand {
  const settings = FAILPOINTS.map((name) => `${name}=off`).join(";");
  return serverWith(`GOFAIL_HTTP=127.0.0.1:${port}`, `GOFAIL_FAILPOINTS=${settings}`);
}

async function reached(port: number): Promise<string[]> {
  const counts = FAILPOINTS.map(async (name) => {
    const answer = await fetch(`http://127.0.0.1:${port}/${name}/count`);
    return Number(await answer.text()) > 0 ? [name] : [];
  });
  return (await Promise.all(counts)).flat();
}

async function work(client: GrpcClient): Promise<void> {
  let revision = 0;
  for (let at = 0; at < PUTS; at++) {
    const { header } = await client.unary(KVService.put, { key, value: key });
    revision = header?.revision ?? 0;
  }
  await client.unary(KVService.compact, { revision, physical: true });
  await client.unary(MaintenanceService.defragment, {});
}

test("a cluster passes every failpoint", async () => {
  const ports = [await freePort(), await freePort(), await freePort()];
  await using stack = new AsyncDisposableStack();
  const cluster = await TestCluster.start(ports.map(countingServer), tempDir(), {
    args: FLAGS,
    isGated: true,
  });
  stack.defer(() => cluster.dispose());
  await cluster.lead(0);
  // Behind the leader's log, the follower gets the whole state.
  await cluster.cutOff(FOLLOWER);
  await cluster.ask(0, async (client) => {
    const watch = client.bidi(WatchService.watch).on("error", () => {});
    watch.write({ createRequest: { key } });
    await work(client);
    watch.cancel();
  });
  cluster.rejoin();
  let missing: readonly string[] = FAILPOINTS;
  await cluster
    .until("failpoint", async () => {
      const found = new Set((await Promise.all(ports.map(reached))).flat());
      missing = FAILPOINTS.filter((name) => !found.has(name));
      return missing.length === 0 || undefined;
    })
    .catch(() => {});
  expect(missing).toEqual([]);
});

/** Where only our server can end, and how often it passes before. */
const ends = sampleOf(
  [
    ["xIndexBetweenTxns", "1*off->panic"],
    ["xDefragBetweenRenames", "panic"],
    ["xBeforeChecksums", "3*off->panic"],
    ["xSnapAfterFile", "3*off->panic"],
    ["xRingBeforeRelease", "99*off->panic"],
    ["xSnapBeforeFile", "3*off->panic"],
    ["xSnapAfterRecord", "3*off->panic"],
    ["xRingBeforePublish", "99*off->panic"],
  ] as const,
  7,
);

/** Writes until the server ends; returns how many keys it has acknowledged. */
async function writeToTheEnd(endpoint: string): Promise<number> {
  const client = new GrpcClient(endpoint);
  const put = (at: number) => {
    // In no order, so that the index takes several transactions.
    const name = createHash("sha1").update(String(at)).digest();
    return { requestPut: { key: name, value: key } };
  };
  let acknowledged = 0;
  try {
    for (;;) {
      let revision = 0;
      for (let txn = 0; txn < 50; txn++) {
        const success = Array.from({ length: 100 }, (_, at) => put(acknowledged + at));
        const { header } = await client.unary(KVService.txn, { success });
        acknowledged += success.length;
        revision = header?.revision ?? 0;
      }
      await client.unary(KVService.compact, { revision, physical: true });
      await client.unary(MaintenanceService.defragment, {});
    }
  } catch {
    return acknowledged;
  } finally {
    client.close();
  }
}

test.each(ends)("a member that ends at %s has kept everything", async (name, terms) => {
  const dataDir = tempDir();
  await using stack = new AsyncDisposableStack();
  const command = serverWith(`GOFAIL_FAILPOINTS=${name}=${terms}`);
  const server = await ServerProcess.start(command, { dataDir, args: FLAGS });
  stack.defer(() => server.dispose());
  const acknowledged = await writeToTheEnd(server.endpoint);
  expect(await server.exited()).toEqual({ code: null, signal: "SIGKILL" });
  expect(server.log).toContain(`failpoint panic: ${name}`);

  const again = await ServerProcess.start(serverWith(), { dataDir });
  stack.defer(() => again.dispose());
  const client = new GrpcClient(again.endpoint);
  stack.defer(() => client.close());
  const all = { key: Buffer.of(0), rangeEnd: Buffer.of(0), countOnly: true };
  const { count } = await client.unary(KVService.range, all);
  expect(Number(count)).toBeGreaterThanOrEqual(acknowledged);
  // The last request has no answer, and may have been executed.
  expect(Number(count)).toBeLessThanOrEqual(acknowledged + 100);
  await again.kill("SIGTERM");
  const { status, stdout } = await runEtcdx(["util", "check", "--data-dir", dataDir]);
  // No errors. It warns of a snapshot's file without its record.
  expect([0, 2], stdout).toContain(status);
});
