// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
//
// `etcdx restore` for a single member. restored-history.test.ts has clusters.

import { hash } from "node:crypto";
import {
  appendFileSync,
  chownSync,
  existsSync,
  globSync,
  mkdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { restoreProgram } from "../../../src/commands/restore/command.ts";
import { loadEnvironment } from "../../../src/commands/restore/member-config.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { archivedMember, connected, PATIENCE, snapshot } from "../backups/archived-member.ts";
import { runOwn } from "./run-ctl.ts";

const SNAPSHOT = join(import.meta.dirname, "../../support/fixtures/etcd-3.7.1/snapshot.db");
const THREE = "default=http://localhost:2380,b=http://127.0.0.1:2,c=http://127.0.0.1:3";

function restoreWith(config: Record<string, string>, ...words: string[]) {
  const file = join(tempDir(), "etcdx.yml");
  writeFileSync(file, JSON.stringify(config));
  return runOwn(restoreProgram, ["restore", `--config-file=${file}`, ...words]);
}

const oldData = (dataDir: string): string[] => globSync(join(dataDir, "before-restore-*"));

test("a member returns to a revision of its own backups, and keeps its old data", async () => {
  const { etcd, directory, dataDir, stop } = await archivedMember();
  const config = { "data-dir": dataDir, "backup-dir": directory };
  const good = await etcd.put("k", "good");
  await etcd.put("k", "bad");
  expect((await restoreWith(config, "--yes")).stderr).toContain("stop all members first");
  await stop();
  const unconfirmed = await restoreWith(config, `--to=${good}`);
  expect(unconfirmed.stdout).toContain(`- restore ${directory}, up to revision ${good};`);
  expect(unconfirmed.stderr).toContain("without a terminal, confirm with --yes");
  expect((await restoreWith(config, "--to=99", "--yes")).stderr).toContain("the archive ends");
  expect((await restoreWith(config, "--yes", "x.db")).stderr).toContain("does not exist");
  expect(oldData(dataDir)).toEqual([]);

  const { code, stdout, stderr } = await restoreWith(config, `--to=${good}`, "--yes");
  expect(code, stderr).toBe(0);
  expect(stdout).toContain(`Restored default to the state of revision ${good}.`);
  const [old = ""] = oldData(dataDir);
  expect(await (await connected(`--data-dir=${old}`)).values("k")).toBe("k=bad");
  const first = await connected(`--data-dir=${dataDir}`);
  expect(await first.values("k")).toBe("k=good");
  const served = await first.etcd.put("k", "later");
  await first.stop();

  expect((await restoreWith(config, SNAPSHOT, "--yes")).code).toBe(0);
  expect(await (await connected(`--data-dir=${dataDir}`)).etcd.put("k", "")).toBeGreaterThan(
    served,
  );
});

test("the revision exceeds that of the old data, although a clock was ahead", async () => {
  const dataDir = join(tempDir(), "data");
  await snapshot("restore", SNAPSHOT, `--data-dir=${dataDir}`, `--bump-revision=${2 ** 51}`);
  await restoreWith({ "data-dir": dataDir }, SNAPSHOT, "--yes");
  const { etcd } = await connected(`--data-dir=${dataDir}`);
  expect(await etcd.put("k", "")).toBe(2 ** 51 + 35 + 1_000_000_000 + 1);
});

test("a separate WAL is exchanged too, and root keeps the owner", async () => {
  const parent = tempDir();
  const uid = process.getuid?.() || 4711;
  if (process.getuid?.() === 0) chownSync(parent, uid, uid);
  const config = { "data-dir": join(parent, "a/data"), "wal-dir": join(parent, "b/wal") };
  for (let count = 0; count < 3; count++)
    expect((await restoreWith(config, SNAPSHOT, "--yes")).stderr).toBe("");
  expect(globSync(join(parent, "b/*/*.wal"))).toHaveLength(3);
  expect(oldData(config["data-dir"])).toHaveLength(2);
  const owners = globSync(join(parent, "**")).map((path) => statSync(path).uid);
  expect(new Set(owners)).toEqual(new Set([uid]));
  await connected(`--data-dir=${config["data-dir"]}`, `--wal-dir=${config["wal-dir"]}`);
});

test("a configuration that omits members of the old data is refused", async () => {
  const config = { "data-dir": join(tempDir(), "data") };
  const { stdout } = await restoreWith({ ...config, "initial-cluster": THREE }, SNAPSHOT, "--yes");
  expect(stdout).toMatch(
    /not restored yet, .*:\n {2}etcdx restore --config-file \S+ \S+snapshot.db\n/,
  );
  const { stderr } = await restoreWith(config, SNAPSHOT, "--yes");
  expect(stderr).toMatch(/omits [bc], [bc], .* set initial-cluster: \S*b=http:\/\/127.0.0.1:2/);
});

test("without old data, a configuration that omits members of the backup is refused", async () => {
  const grown = join(tempDir(), "data");
  const layout = ["--format=go", `--initial-cluster=${THREE}`, `--data-dir=${grown}`];
  await snapshot("restore", SNAPSHOT, ...layout);
  const backup = join(grown, "member/snap/db");
  appendFileSync(backup, hash("sha256", readFileSync(backup), "buffer"));
  const config = { "data-dir": join(tempDir(), "data") };
  const { code, stderr } = await restoreWith(config, backup, "--yes");
  expect(stderr).toMatch(/omits [bc], [bc], which the backup lists/);
  expect([code, existsSync(join(config["data-dir"], "member"))]).toEqual([1, false]);
  expect((await restoreWith({ ...config, name: "staging" }, backup, "--yes")).code).toBe(0);
});

test("several members need an archive, or one backup for all", async () => {
  const [directory, dataDir] = [tempDir(), join(tempDir(), "data")];
  const { stop } = await connected(`--backup-dir=${directory}`);
  await expect.poll(() => globSync(join(directory, "*.db")), PATIENCE).not.toEqual([]);
  await stop();
  const config = { "data-dir": dataDir, "backup-dir": directory, "initial-cluster": THREE };
  expect((await restoreWith(config, "--yes")).stderr).toContain("all need the same");
  expect(existsSync(dataDir)).toBe(false);
  expect((await restoreWith(config, "--yes", `--from=${directory}`)).stderr).toBe("");
});

test("the service's variables apply, unless the caller has credentials", () => {
  const parent = tempDir();
  mkdirSync(join(parent, "etcdx"));
  const text = "# a\nAWS_REGION='r 1'\nAWS_ACCESS_KEY_ID=member\nAWS_SESSION_TOKEN=t\n";
  writeFileSync(join(parent, "etcdx/environment"), text);
  const values = {
    text: (name: string) => (name === "config-file" ? join(parent, "etcdx.yml") : ""),
    changed: () => false,
  };
  const [plain, own] = [{}, { AWS_ACCESS_KEY_ID: "operator" }];
  for (const environment of [plain, own]) loadEnvironment(values, environment);
  expect(plain).toEqual({ AWS_REGION: "r 1", AWS_ACCESS_KEY_ID: "member", AWS_SESSION_TOKEN: "t" });
  expect(own).toEqual({ AWS_REGION: "r 1", AWS_ACCESS_KEY_ID: "operator" });
});
