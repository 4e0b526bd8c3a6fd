// SPDX-License-Identifier: Apache-2.0
// @module-tag recovery
//
// etcd 3.5 ignores a storage version that it does not know, so a wrong one shows only at its next upgrade.

import { cpSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import { etcdxCommand, type ServerCommand } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { runEtcdx } from "../etcdx-process.ts";
import { ObservedCluster, POLL, RELEASES } from "../observer/observed-cluster.ts";

const [ETCD_35 = expect.unreachable(), ETCD_36 = expect.unreachable()] = RELEASES;
const TIMEOUT_MS = 900_000;

async function util(...words: readonly string[]): Promise<void> {
  const { status, stderr } = await runEtcdx(["util", ...words]);
  expect(status, stderr).toBe(0);
}

/** Starts each release on the directory, and waits until it has upgraded the data. */
async function upgrade(
  dataDir: string,
  releases: readonly ServerCommand[] = RELEASES,
): Promise<void> {
  for (const release of releases) {
    const server = await ServerProcess.start(release, { dataDir });
    const client = new GrpcClient(server.endpoint);
    try {
      const version = {
        [release === ETCD_35 ? "etcdcluster" : "storage"]: `${/\d\.\d/.exec(release.name)}.0`,
      };
      await expect
        .poll(async () => (await fetch(`${server.url}/version`)).json(), POLL)
        .toMatchObject(version);
      const { count } = await client.unary(KVService.range, { key: Buffer.from("marked") });
      expect(count, `${release.name} on ${dataDir}`).toBe(1);
      await client.unary(KVService.put, { key: Buffer.from(release.name) });
    } finally {
      client.close();
      await server.kill("SIGTERM");
    }
  }
}

test("each restore and export for etcd 3.5 can be upgraded to 3.6 and 3.7", {
  timeout: TIMEOUT_MS,
}, async () => {
  const observed = await ObservedCluster.create([ETCD_35]);
  const { backups, cluster } = observed;
  await observed.start();
  await observed.put("k", "v");
  await observed.restorable();
  await observed.stop();
  await runEtcdx(observed.words("--leave"));
  await cluster.kill(0, "SIGTERM");
  const { dataDir } = cluster.member(0);
  const migrated = await ServerProcess.start(etcdxCommand(), {
    dataDir,
    args: ["--max-cluster-version=3.5"],
  });
  const saved = join(tempDir(), "saved.db");
  await runEtcdx(["ctl", "snapshot", "save", saved, `--endpoints=${migrated.endpoint}`]);
  await migrated.kill("SIGTERM");
  const recovered = join(tempDir(), "recovered");
  await util("recover", observed.dataDir, `--data-dir=${recovered}`);

  const backup = join(backups, readdirSync(backups).find((name) => name.endsWith(".db")) ?? "");
  const restore = (...source: readonly string[]) => [
    "snapshot",
    "restore",
    ...source,
    "--format=go",
    "--mark-compacted",
    "--data-dir",
  ];
  const exported = (...flags: readonly string[]) => [
    "export",
    `--data-dir=${dataDir}`,
    ...flags,
    "--to",
  ];
  const kinds = {
    archive: restore(`--from=${backups}`, "--to=latest"),
    backup: restore(backup),
    snapshot: restore(saved),
    store: restore(join(dataDir, "member/snap/store.lmdb"), "--skip-hash-check"),
    recovery: ["export", `--data-dir=${recovered}`, "--to"],
    export: exported(),
    "export-3.5": exported("--storage-version=3.5"),
    "without-log": exported("--without-log"),
  };
  for (const [kind, words] of Object.entries(kinds)) {
    const target = join(tempDir(), kind);
    await util(...words, target);
    for (const later of RELEASES.slice(1)) {
      const copy = join(tempDir(), `${kind}-directly`);
      cpSync(target, copy, { recursive: true });
      await upgrade(copy, [later]);
    }
    await upgrade(target);
  }
});

test("the upgrade step's command repairs etcd 3.5 with the storage version 3.7", async () => {
  const { cluster } = await ObservedCluster.create([ETCD_35]);
  await cluster.kill(0, "SIGTERM");
  const { dataDir } = cluster.member(0);
  await util("migrate", `--data-dir=${dataDir}`, "--target-version=3.7");
  await upgrade(dataDir, [ETCD_35]);
  await expect(upgrade(dataDir, [ETCD_36])).rejects.toThrow(/3\.7\.0.* is not supported/);
  const steps = readFileSync(
    join(import.meta.dirname, "../../../docs/reference/upgrading.md"),
    "utf8",
  );
  const [, command = ""] = /`etcdx util (migrate [^`]*)`/.exec(steps) ?? [];
  await util(...command.replace("DIR", dataDir).split(" "));
  await upgrade(dataDir);
});
