// SPDX-License-Identifier: Apache-2.0
// @module-tag store
//
// Members whose files are far larger than their use defragment by themselves, one at a time.

import { expect, onTestFinished, test } from "vitest";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import { metricsText } from "../../support/harness/metrics.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

const MIB = 2 ** 20;
const MEMBERS = [0, 1, 2];

/** When a member logged a message, in Unix milliseconds. */
function loggedAt(log: string, message: string): number {
  const line = log.split("\n").find((each) => each.includes(`"msg":"${message}"`));
  return Date.parse(JSON.parse(line ?? "{}").ts);
}

test("files beyond the bound of a lowered quota are defragmented in turn", async () => {
  const args: string[] = [];
  const commands = MEMBERS.map(() => etcdxCommand());
  const cluster = await TestCluster.start(commands, tempDir(), { args });
  onTestFinished(() => cluster.dispose());
  await cluster.ask(0, async (client) => {
    const value = new Uint8Array(MIB);
    let revision = 0;
    for (let put = 0; put < 64; put++) {
      const { header } = await client.unary(KVService.put, { key: Uint8Array.of(1), value });
      revision = header?.revision ?? 0;
    }
    await client.unary(KVService.compact, { revision, physical: true });
  });
  const sizes = () => Promise.all(MEMBERS.map((at) => cluster.status(at)));
  const before = await cluster.until("compacted stores", async () => {
    const all = await sizes();
    return all.every(({ dbSizeInUse }) => dbSizeInUse < 4 * MIB) ? all : undefined;
  });
  expect(Math.min(...before.map(({ dbSize }) => dbSize))).toBeGreaterThan(60 * MIB);

  await Promise.all(MEMBERS.map((at) => cluster.kill(at, "SIGTERM")));
  args.push(`--quota-backend-bytes=${6 * MIB}`, "--log-level=info");
  const servers = await Promise.all(MEMBERS.map((at) => cluster.run(at)));
  await cluster.until("defragmentations", async () =>
    servers.every(({ log }) => log.includes('"finished defragment"')) ? true : undefined,
  );

  expect(Math.max(...(await sizes()).map(({ dbSize }) => dbSize))).toBeLessThan(4 * MIB);
  const times = servers
    .map(({ log }) => [loggedAt(log, "starting defragment"), loggedAt(log, "finished defragment")])
    .sort(([one = 0], [other = 0]) => one - other)
    .flat();
  expect(times.filter(Number.isFinite)).toHaveLength(6);
  expect(times).toEqual(times.toSorted((one, other) => one - other));
  const metrics = await metricsText(servers[0]?.url);
  expect(metrics).toContain("etcd_disk_backend_defrag_duration_seconds_count 1\n");
  await cluster.sameHash();
});
