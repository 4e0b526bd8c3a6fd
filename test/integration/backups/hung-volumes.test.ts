// SPDX-License-Identifier: Apache-2.0
// @module-tag recovery

import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { backupName, recordPath, recordsDirectory } from "../../../src/recovery/files/index.ts";
import { hangingFile } from "../../support/harness/hanging-file.ts";
import { metricsText } from "../../support/harness/metrics.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { connected, PATIENCE } from "./archived-member.ts";

test("a member starts, serves and stops while its backup directory hangs, and reports it", async () => {
  const directory = tempDir();
  mkdirSync(recordsDirectory(directory));
  writeFileSync(join(directory, backupName(0)), "");
  hangingFile(recordPath(directory, backupName(0)));
  const flags = [`--backup-dir=${directory}`, "--backup-interval=1s", "--archive"];
  // A member without data would wait, because the directory has a backup.
  const earlier = await connected();
  await earlier.stop();
  const dataDir = `--data-dir=${earlier.dataDir}`;
  const { etcd, clientUrl, values, stop } = await connected(dataDir, ...flags);
  const metrics = () => metricsText(clientUrl);
  await expect
    .poll(metrics, { ...PATIENCE, interval: 500 })
    .toContain("\netcdx_backup_failing 1\n");
  await etcd.put("k", "v");
  expect(await values("k")).toBe("k=v");
  await stop();
});
