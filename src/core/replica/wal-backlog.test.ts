// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { WalBacklog } from "./wal-backlog.ts";

const MIB = 2 ** 20;

test("the backlog cannot fill a small quota, also after that has changed", () => {
  let quotaBytes = 2048 * MIB;
  const backlog = new WalBacklog(0, undefined, () => quotaBytes);
  expect(backlog.bytesMax).toBe(64 * MIB);
  quotaBytes = 16 * MIB;
  expect(backlog.bytesMax).toBe(2 * MIB);
});
