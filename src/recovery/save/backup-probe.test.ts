// SPDX-License-Identifier: Apache-2.0

import { symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { tempDir } from "../../../test/support/harness/temp-dir.ts";
import { silentLogger } from "../../base/contracts/logger.ts";
import { backupName } from "../files/index.ts";
import { BackupProbe } from "./backup-probe.ts";

function probeOf(directory: string): BackupProbe {
  const probe = new BackupProbe({ directory, bucket: "" }, silentLogger);
  onTestFinished(() => probe.stop());
  return probe;
}

test("a missing directory has no backups, but one that cannot be listed may have some", async () => {
  const directory = join(tempDir(), "backups");
  const probe = probeOf(directory);
  await expect.poll(() => probe.hasBackups()).toBe(false);
  // Root may read everything, but cannot list a link that leads to itself either.
  symlinkSync(directory, directory);
  expect(await probe.hasBackups()).toBe("unknown");
});

test("only a response from the directory shows that it has no backups", async () => {
  const directory = tempDir();
  const probe = probeOf(directory);
  await expect.poll(() => probe.hasBackups()).toBe(false);
  writeFileSync(join(directory, backupName(0)), "");
  await expect.poll(() => probe.hasBackups()).toBe(true);
  probe.stop();
  expect(await probe.hasBackups()).toBe("unknown");
});
