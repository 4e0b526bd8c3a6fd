// SPDX-License-Identifier: Apache-2.0

import { existsSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { tempDir } from "../../../test/support/harness/temp-dir.ts";
import { startEtcd } from "./start-etcd.ts";

test("a member whose directory is kept syncs its WAL", async () => {
  const dataDir = tempDir();
  await using _member = await startEtcd({ flags: [`--data-dir=${dataDir}`] });
  // Only a member that syncs records how far it has synced.
  expect(existsSync(join(dataDir, "member/wal/9.tmp"))).toBe(true);
});
