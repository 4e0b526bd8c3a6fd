// SPDX-License-Identifier: Apache-2.0

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { tempDir } from "../../../test/support/harness/temp-dir.ts";
import { backupName } from "../../recovery/files/index.ts";
import { BackupProbe } from "./backup-probe.ts";

test("only a response from the directory shows that it has no backups", async () => {
  const directory = tempDir();
  const probe = new BackupProbe(directory);
  onTestFinished(() => probe.stop());
  await expect.poll(() => probe.hasBackups()).toBe(false);
  writeFileSync(join(directory, backupName(0)), "");
  await expect.poll(() => probe.hasBackups()).toBe(true);
  probe.stop();
  expect(await probe.hasBackups()).toBe("unknown");
});
