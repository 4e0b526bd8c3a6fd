// SPDX-License-Identifier: Apache-2.0
// @module-tag consensus

import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { runOther } from "../../integration/commands/run-ctl.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { findRclone, NO_RCLONE, S3Server } from "../../support/harness/s3-server.ts";
import { etcdxCommand, genuineCommand } from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

const ETCDX = [process.execPath, join(import.meta.dirname, "../../../bin/etcdx")];
const BUCKET = "s3://bucket/cluster";
const etcd = genuineCommand();

/** Three members of this release that have taken over from etcd, of which the first has a wrong value. */
async function withWrongValue(): Promise<TestCluster> {
  const commands = [etcd, etcd, etcd].flatMap((each) => each ?? []);
  const args = ["--compact-hash-check-time=500ms", "--log-level=info"];
  const cluster = await TestCluster.start(commands, tempDir(), { args });
  onTestFinished(() => cluster.dispose());
  const put = { key: "balance", value: "VALUE-1000" };
  await cluster.ask(0, (client) => client.unary(KVService.put, put));
  await cluster.sameHash();
  for (const at of [0, 1, 2]) await cluster.kill(at, "SIGTERM");
  for (const member of cluster.members) Object.assign(member, { command: etcdxCommand() });
  const database = join(cluster.member(0).dataDir, "member/snap/db");
  writeFileSync(database, readFileSync(database, "latin1").replaceAll("-1000", "-9000"), "latin1");
  return cluster;
}

const valueAt = (cluster: TestCluster, at: number): Promise<string> =>
  cluster
    .ask(at, (client) => client.unary(KVService.range, { key: "balance" }))
    .then(({ kvs }) => Buffer.from(kvs[0]?.value ?? []).toString(), String);

test.runIf(etcd)("two members that differ serve no keys until the third decides", async () => {
  const cluster = await withWrongValue();
  for (const _start of ["first", "restart"]) {
    await Promise.all([0, 1].map((at) => cluster.kill(at).then(() => cluster.begin(at))));
    for (const at of [0, 1]) {
      await cluster.member(at).process?.logged("ready to serve client requests");
      expect(await valueAt(cluster, at)).toContain("cannot read the data");
    }
  }
  await cluster.begin(2);
  for (const at of [1, 2]) await expect.poll(() => valueAt(cluster, at)).toBe("VALUE-1000");
  await cluster.member(0).process?.logged("etcdx util rejoin");
  expect(await valueAt(cluster, 0)).toContain("cannot read the data");
});

test.runIf(etcd && orLeftOut(findRclone() !== undefined, NO_RCLONE))(
  "no restore uses a backup of a member that was contradicted later",
  async () => {
    await using s3 = await S3Server.start(tempDir());
    for (const [name, value] of Object.entries(s3.environment)) vi.stubEnv(name, value);
    onTestFinished(() => void vi.unstubAllEnvs());
    const cluster = await withWrongValue();
    const directory = tempDir();
    const flags = [`--backup-dir=${directory}`, `--backup-to=${BUCKET}`, "--archive"];
    const unchecked = [...flags, "--compare-hashes=false"];
    await Promise.all(
      [0, 1, 2].map((at) => cluster.begin(at, at ? unchecked.slice(-1) : unchecked)),
    );
    await cluster.member(0).process?.logged("uploaded a backup");
    await cluster.kill(0, "SIGTERM");
    await cluster.begin(0, flags);
    await expect
      .poll(() => readdirSync(s3.pathOf(`${BUCKET}/.records`)).join())
      .toContain("contradicted_");

    const util = (...words: string[]) =>
      runOther(ETCDX, ["util", "snapshot", ...words], { environment: s3.environment });
    const restore = (...words: string[]) =>
      util("restore", ...words, `--data-dir=${join(tempDir(), "restored")}`);
    const [{ path, state }] = JSON.parse((await util("list", directory, "-w", "json")).stdout);
    expect(state).toBe("contradicted");
    const sources = [[path], [`--from=${BUCKET}`], [`--from=${directory}`, "--to=2"]];
    for (const source of sources) {
      const { code, stderr } = await restore(...source);
      expect([code, stderr]).toEqual([1, expect.stringContaining("may have wrong keys")]);
    }
    const { stderr } = await restore(`--from=${directory}`);
    rmSync(/delete (\S+)/.exec(stderr)?.[1] ?? "");
    expect((await restore(`--from=${directory}`)).code).toBe(0);
  },
);
