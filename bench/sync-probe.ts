// SPDX-License-Identifier: Apache-2.0
// Syncs a plain file beside a run, which tells a stall of the disk from one of the server.

import { open } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";

const GAP_MS = 250;

/** Returns the duration of the slowest sync in this directory until `work` has ended. */
export async function slowestSyncMs(directory: string, work: () => Promise<void>): Promise<number> {
  await using file = await open(join(directory, "synced"), "w");
  let [slowest, isOver] = [0, false];
  const probe = async (): Promise<void> => {
    while (!isOver) {
      const beganMs = performance.now();
      await file.write("x", 0);
      await file.datasync();
      slowest = Math.max(slowest, performance.now() - beganMs);
      await delay(GAP_MS);
    }
  };
  await Promise.all([probe(), work().finally(() => (isOver = true))]);
  return slowest;
}
