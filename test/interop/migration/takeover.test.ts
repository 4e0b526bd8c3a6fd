// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough
//
// Our server takes over data directories of genuine etcd, stopped or killed, in place.

import { existsSync, mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { KVService, LeaseService } from "../../../src/api/gen/etcdserverpb.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import {
  distributionCommand,
  etcdxCommand,
  genuineCommand,
  olderCommands,
  type ServerCommand,
} from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { isThorough } from "../../support/harness/thorough.ts";
import { runEtcdx } from "../etcdx-process.ts";
import { fill, put, visibleState } from "../visible-state.ts";

const etcdx = etcdxCommand();
/** CI tries all installed versions and all signals. */
const programs = [
  genuineCommand(),
  ...(isThorough ? [...olderCommands(), distributionCommand()] : []),
].filter((each) => each !== undefined);

const all = programs.flatMap((program) =>
  (["SIGTERM", "SIGKILL"] as const).flatMap((signal) =>
    [undefined, "--snapshot-count=50"].map((flag) => ({ program, signal, flag })),
  ),
);
const cases = isThorough
  ? all
  : all.filter(({ signal, flag }) => signal === "SIGKILL" && flag !== undefined);

test.for(cases)(
  "$program.name ended by $signal ($flag) is taken over with all it had",
  async ({ program, signal, flag }: (typeof cases)[number]) => {
    const dataDir = tempDir();
    const args = flag === undefined ? [] : [flag];
    const before = await ServerProcess.start(program, { dataDir, args });
    const { ports } = before;
    const revision = await fill(before);
    const expected = await visibleState(before, revision);
    // Members of 3.4 need their log to answer.
    expect((await fetch(`http://${before.endpoint}/health`)).status).toBe(200);
    await before.kill(signal);
    // Leftovers of an earlier attempt that crashed halfway.
    const snap = join(dataDir, "member/snap");
    mkdirSync(join(snap, "store.lmdb.importing"));
    writeFileSync(join(snap, "store.lmdb.importing/data.mdb"), "half of a store");

    const ours = await start(dataDir, ports);
    expect(await visibleState(ours, revision)).toEqual(expected);
    expect(readdirSync(snap)).toContain("db.imported");
    expect(existsSync(join(snap, "db"))).toBe(false);
    await put(ours, "ours");
    const changed = await visibleState(ours, revision);
    await ours.kill("SIGKILL");

    const again = await start(dataDir, ports);
    expect(await visibleState(again, revision)).toEqual(changed);
    await again.kill("SIGTERM");
  },
);

async function start(dataDir: string, ports: ServerProcess["ports"]): Promise<ServerProcess> {
  return ServerProcess.start(etcdx as ServerCommand, { dataDir, ports });
}

test("etcd does not start on the directory of a running member, also after a new segment", async () => {
  const [etcd = etcdx] = programs;
  const dataDir = tempDir();
  const member = await ServerProcess.start(etcdx, { dataDir });
  onTestFinished(() => member.dispose());
  const segments = () =>
    readdirSync(join(dataDir, "member/wal")).filter((name) => name.endsWith(".wal"));
  for (const count of [1, 2]) {
    while (segments().length < count) await put(member, "k", "v".repeat(1_000_000));
    const other = await ServerProcess.runToEnd(etcd, { dataDir });
    expect(other.log).toContain("file already locked");
  }
  await put(member, "k", "last");
  await member.kill("SIGKILL");
  const again = await ServerProcess.start(etcdx, { dataDir, ports: member.ports });
  onTestFinished(() => again.dispose());
  await put(again, "k", "after a restart");
});

test.each(olderCommands().filter(({ name }) => name === "etcd 3.5"))(
  "keys of the v2 API in $name prevent a takeover, unless --v2-deprecation drops them",
  async (etcd) => {
    const dataDir = tempDir();
    const before = await ServerProcess.start(etcd, {
      dataDir,
      args: ["--enable-v2", "--snapshot-count=5"],
    });
    await fetch(`${before.url}/v2/keys/old`, {
      method: "PUT",
      body: new URLSearchParams({ value: "v" }),
    });
    for (let count = 0; count < 20; count++) await put(before, "k");
    await before.kill("SIGTERM");
    const check = await runEtcdx(["server", "--check-config", `--data-dir=${dataDir}`]);
    expect([check.status, check.stdout + check.stderr]).toEqual([
      1,
      expect.stringContaining("v2 API (1)"),
    ]);
    const options = { dataDir, ports: before.ports };
    expect((await ServerProcess.runToEnd(etcdx, options)).log).toContain("v2 API (1)");
    const after = await ServerProcess.start(etcdx, {
      ...options,
      args: ["--v2-deprecation=write-only-drop-data"],
    });
    await after.dispose();
  },
);

test("a lease whose end would exceed the memory limit prevents a takeover until the limit is raised", async () => {
  const [etcd = etcdx] = programs;
  const dataDir = tempDir();
  const before = await ServerProcess.start(etcd, { dataDir, args: ["--unsafe-no-fsync"] });
  const client = new GrpcClient(before.endpoint);
  const { ID: lease } = await client.unary(LeaseService.leaseGrant, { TTL: 3600 });
  for (let txn = 0; txn < 12; txn++) {
    const keys = Array.from({ length: 100 }, (_, at) => `${txn}/${at}/`.padEnd(10_000, "k"));
    await client.unary(KVService.txn, {
      success: keys.map((key) => ({ requestPut: { key, lease } })),
    });
  }
  // Neither a deleted key counts, nor an earlier revision.
  await client.unary(KVService.put, { key: "0/0/".padEnd(10_000, "k"), lease });
  await client.unary(KVService.put, { key: "deleted", lease });
  await client.unary(KVService.deleteRange, { key: "deleted" });
  client.close();
  await before.kill("SIGTERM");
  const check = (limit: string) =>
    runEtcdx(["server", "--check-config", `--data-dir=${dataDir}`, `--memory-limit=${limit}`]);
  const refused = await check("256MiB");
  expect([refused.status, (await check("1GiB")).status]).toEqual([1, 0]);
  expect(refused.stdout + refused.stderr).toContain("with 1200 keys would need");
  const limited = (limit: string) => ({
    dataDir,
    ports: before.ports,
    args: [`--memory-limit=${limit}`],
  });
  await expect(ServerProcess.start(etcdx, limited("256MiB"))).rejects.toThrow(
    "with 1200 keys would need",
  );
  expect(existsSync(join(dataDir, "member/snap/db"))).toBe(true);
  await (await ServerProcess.start(etcdx, limited("1GiB"))).dispose();
});
