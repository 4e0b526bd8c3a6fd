// SPDX-License-Identifier: Apache-2.0

import { mkdirSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { tempDir } from "../../test/support/harness/temp-dir.ts";
import { NodeDisk } from "../platform/node-disk.ts";
import { quotaWarning } from "./export.ts";

test.each([
  [2 ** 31 - 4096, undefined],
  [2 ** 31, expect.stringContaining("--quota-backend-bytes well above 2147483648,")],
])("an export of %i bytes is compared with etcd's default quota", (bytes, expected) => {
  const target = tempDir();
  const database = join(target, "member/snap/db");
  mkdirSync(join(target, "member/snap"), { recursive: true });
  writeFileSync(database, "");
  truncateSync(database, bytes);
  expect(quotaWarning(new NodeDisk(), target)).toEqual(expected);
});
