// SPDX-License-Identifier: Apache-2.0
// @module-tag recovery

import { execFileSync } from "node:child_process";
import { globSync } from "node:fs";
import { basename, join } from "node:path";
import { expect, test, vi } from "vitest";
import {
  archivedMember,
  connected,
  PATIENCE,
  restored,
} from "../../integration/backups/archived-member.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

const etcdutl = join(import.meta.dirname, "../bin/etcdutl");
const run = (program: string, ...words: readonly string[]): string =>
  execFileSync(program, words, { encoding: "utf8", stdio: "pipe" }).trim();

test("age decrypts a backup for etcdutl, and segments for a replay", async () => {
  const key = join(tempDir(), "key");
  run("age-keygen", "-o", key);
  const flags = [`--backup-recipients=${run("age-keygen", "-y", key)}`, "--backup-interval=1s"];
  const { etcd, directory, stop } = await archivedMember(...flags);
  // Several chunks of the cipher.
  const value = "v".repeat(300_000);
  await etcd.put("k", value);
  await vi.waitFor(
    () => expect(globSync("*-2.db.age", { cwd: directory })).not.toEqual([]),
    PATIENCE,
  );
  await etcd.put("k", "later");
  await stop();
  const plain = tempDir();
  for (const name of globSync("**/*.age", { cwd: directory }))
    run("age", "-d", "-i", key, "-o", join(plain, basename(name, ".age")), join(directory, name));
  const dataDir = join(tempDir(), "restored");
  run(
    etcdutl,
    "snapshot",
    "restore",
    join(plain, globSync("*-2.db", { cwd: plain })[0] ?? ""),
    "--data-dir",
    dataDir,
  );
  expect(await (await connected(`--data-dir=${dataDir}`)).values("k")).toBe(`k=${value}`);
  expect(await (await restored("--from", plain, "--to", "latest")).values("k")).toBe("k=later");
});
