// SPDX-License-Identifier: Apache-2.0

import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { tempDir } from "../../test/support/harness/temp-dir.ts";
import { NodeDisk } from "../platform/node-disk.ts";
import { restoreToFile } from "./restore-file.ts";

test("what a killed restore has left is removed by the next one, even if that is stopped", async () => {
  const folder = tempDir();
  const left = join(folder, "out.db.unfinished", "out.db");
  mkdirSync(left, { recursive: true });
  writeFileSync(join(left, "snapshot.db"), "half of a snapshot");
  const withoutArchive = {} as Parameters<typeof restoreToFile>[2];
  const hooks = { note: () => {}, report: () => {}, signal: AbortSignal.abort() };
  const restored = restoreToFile(new NodeDisk(), join(folder, "out.db"), withoutArchive, hooks);
  await expect(restored).rejects.toThrow();
  expect(readdirSync(folder)).toEqual([]);
});
