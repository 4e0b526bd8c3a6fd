// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { hangingFile } from "../../../test/support/harness/hanging-file.ts";
import { tempDir } from "../../../test/support/harness/temp-dir.ts";
import { silentLogger } from "../../base/contracts/logger.ts";
import { dataPaths } from "../../member/index.ts";
import { backupName, recordPath, recordsDirectory } from "../files/index.ts";
import { BackupStatus } from "./backup-status.ts";
import { BackupVolume } from "./backup-volume.ts";

/** A directory whose listing hangs, with timers that fire when the test says so. */
function hungVolume() {
  const directory = tempDir();
  mkdirSync(recordsDirectory(directory));
  writeFileSync(join(directory, backupName(0)), "");
  const release = hangingFile(recordPath(directory, backupName(0)));
  const pending = new Set<() => void>();
  const after = (_: number, run: () => void) => {
    pending.add(run);
    return () => void pending.delete(run);
  };
  const fire = (): void => {
    for (const run of [...pending]) if (pending.delete(run)) run();
  };
  const config = { directory, intervalMs: 1000, keep: 1, command: "", bucket: "", recipients: [] };
  const status = new BackupStatus();
  const volume = new BackupVolume({
    job: {
      config: { ...config, archiveIntervalMs: undefined },
      identity: { clusterId: 1n, memberId: 1n },
      paths: dataPaths(directory, undefined),
    },
    applied: async () => undefined,
    storeBytes: () => 0,
    timeline: () => "1",
    status,
    timers: { after, every: after, soon: (run) => after(0, run) },
    logger: silentLogger,
  });
  onTestFinished(() => volume.stop());
  return { volume, status, release, fire };
}

test("an operation past its deadline is a failure until its result arrives", async () => {
  const { volume, status, release, fire } = hungVolume();
  const scan = volume.scan(0, true);
  fire();
  expect(status.isFailing).toBe(true);
  release();
  expect(await scan).toMatchObject([{ name: backupName(0) }]);
  expect(status.isFailing).toBe(false);
});

test("a process that stays hung is killed, and another one takes over", async () => {
  const { volume, release, fire } = hungVolume();
  const scan = volume.scan(0, true);
  fire();
  fire();
  await expect(scan).rejects.toThrow("has not responded");
  release();
  await expect.poll(() => volume.scan(0, true)).toHaveLength(1);
});

test("a stop does not wait for a stalled operation, and starts no other", async () => {
  const { volume, fire } = hungVolume();
  const scan = expect(volume.scan(0, true)).rejects.toThrow("was stopped");
  fire();
  await Promise.all([volume.stop(), scan]);
  await expect(volume.makeSpace(0)).rejects.toThrow("was stopped");
});
