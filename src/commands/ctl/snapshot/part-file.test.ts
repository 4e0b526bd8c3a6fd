// SPDX-License-Identifier: Apache-2.0

import fs from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { tempDir } from "../../../../test/support/harness/temp-dir.ts";
import { UNSYNCED_BYTES_MAX } from "../../../base/contracts/disk.ts";
import { PartFile } from "./part-file.ts";

test("a snapshot is synced while it arrives, so that no fsync has gigabytes to write", () => {
  const part = PartFile.create(join(tempDir(), "snapshot.db"));
  const syncedAt: number[] = [];
  const sync = vi.spyOn(fs, "fsyncSync").mockImplementation(() => syncedAt.push(part.sizeBytes));
  onTestFinished(() => sync.mockRestore());
  const half = new Uint8Array(UNSYNCED_BYTES_MAX / 2);
  for (const bytes of [half, half, half, new Uint8Array(32)]) part.append(bytes);
  part.finish();
  part.discard();
  expect(syncedAt).toEqual([UNSYNCED_BYTES_MAX, 1.5 * UNSYNCED_BYTES_MAX + 32]);
});
