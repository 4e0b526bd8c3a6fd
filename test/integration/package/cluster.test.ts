// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough

import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { Etcd } from "../../../src/library/client.ts";
import { startCluster, startEtcd } from "../../../src/library/embed.ts";

test("a program goes on while members are cut off, stop and come back", async () => {
  await using cluster = await startCluster(3);
  await using etcd = new Etcd(cluster);
  await using watch = etcd.watch("count");
  await watch.started;
  const lock = await etcd.lock("job");

  const first = await cluster.leader();
  await first.isolate();
  const second = await cluster.leader();
  expect(second).not.toBe(first);
  // Also where the call first goes to the member without a cluster.
  for (let count = 1; count <= 3; count++) await etcd.put("count", count);
  await first.heal();

  await second.stop();
  expect(await cluster.leader()).not.toBe(second);
  await etcd.put("count", 4);
  await second.heal();
  const counts: unknown[] = [];
  for await (const change of watch) if (counts.push(change.json()) === 4) break;
  expect(counts).toEqual([1, 2, 3, 4]);
  expect(lock.signal.aborted).toBe(false);
  await lock.release();
});

const program = `
import { Etcd } from "${join(import.meta.dirname, "../../../src/library/client.ts")}";
const etcd = new Etcd(process.argv[1].split(","));
await etcd.put("a", 1, { lease: await etcd.lease(60) });
await etcd.lock("b");
console.log((await etcd.get("a")).text);
`;

test("a program ends when it is done, with a lock, a lease and a client that nobody closed", async () => {
  await using server = await startEtcd();
  // Nobody answers at the second address.
  const endpoints = [...server.clientUrls, "127.0.0.1:1"].join();
  const words = ["--input-type=module", "-e", program, endpoints];
  const run = await promisify(execFile)(process.execPath, words, { timeout: 90_000 });
  expect(run).toEqual({ stdout: "1\n", stderr: "" });
});
