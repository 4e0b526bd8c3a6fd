// SPDX-License-Identifier: Apache-2.0
// @module-tag consensus
//
// A cluster of genuine etcd at 95% of its quota migrates and rolls back with the same flag.

import { expect, onTestFinished, test } from "vitest";
import { KVService, MaintenanceService } from "../../../src/api/gen/etcdserverpb.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import {
  etcdxCommand,
  genuineCommand,
  type ServerCommand,
} from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { giveBack, replaceInPlace } from "../member-swap.ts";

const MEMBERS = [0, 1, 2];
const DATA_BYTES = 600_000;
const FULL_SHARE = 0.95;

async function fill(cluster: TestCluster, valueBytes: number): Promise<void> {
  const value = Buffer.alloc(valueBytes, "v");
  const keys = Math.ceil(DATA_BYTES / (valueBytes + 70));
  for (let first = 0; first < keys; first += 100) {
    const success = Array.from({ length: Math.min(100, keys - first) }, (_, at) => ({
      requestPut: { key: Buffer.from(`/app/${((first + at) * 7919) % keys}/${valueBytes}`), value },
    }));
    await cluster.ask(0, (client) => client.unary(KVService.txn, { success }));
  }
}

test.each([
  [[30, 200, 450, 900, 2100, 4200, 7000]],
  [[30, 30, 200, 200]],
  [[4200, 4200, 4200, 4200]],
])("with values of %j bytes, every member stays writable", { timeout: 240_000 }, async (sizes) => {
  const etcd = genuineCommand() as ServerCommand;
  const args: string[] = [];
  const cluster = await TestCluster.start([etcd, etcd, etcd], tempDir(), { args });
  onTestFinished(() => cluster.dispose());
  for (const valueBytes of sizes) await fill(cluster, valueBytes);
  await cluster.sameHash();
  // A defragmented database has the most data for its size.
  for (const at of MEMBERS)
    await cluster.ask(at, (client) => client.unary(MaintenanceService.defragment, {}));
  const statuses = () => Promise.all(MEMBERS.map((at) => cluster.status(at)));
  const etcdBytes = Math.max(...(await statuses()).map(({ dbSize }) => dbSize));
  args.push(`--quota-backend-bytes=${Math.ceil(etcdBytes / FULL_SHARE)}`);

  const expectWritable = async (at: number): Promise<void> => {
    const put = { key: Buffer.from("probe"), value: Buffer.from("v") };
    await cluster.until("a put", () =>
      cluster.ask(at, (client) => client.unary(KVService.put, put)),
    );
    await cluster.sameHash();
    expect((await statuses()).flatMap(({ errors }) => errors)).toEqual([]);
  };
  for (const at of MEMBERS) {
    await replaceInPlace(cluster, at, etcdxCommand());
    await expectWritable(at);
  }
  for (const { dbSizeInUse, dbSize } of await statuses()) {
    expect(dbSizeInUse / etcdBytes).toBeGreaterThan(0.65);
    expect(dbSize).toBeLessThan(etcdBytes);
  }
  for (const at of MEMBERS) {
    await giveBack(cluster, at, etcd);
    await expectWritable(at);
  }
});
