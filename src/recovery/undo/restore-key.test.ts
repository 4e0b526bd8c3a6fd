// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { isLockKey } from "./restore-key.ts";

test.each([
  ["/lock/694d77aa9e38260f", 0x694d77aa9e38260fn, true],
  ["/lock/94d77aa9e38260f", 0x094d77aa9e38260fn, true],
  ["/lock/094d77aa9e38260f", 0x094d77aa9e38260fn, true],
  ["/lock/-694d77aa9e38260f", -0x694d77aa9e38260fn, true],
  ["/lock/ffffffffffffffff", -1n, true],
  ["/lock/694d77aa9e38260f", 0x694d77aa9e382610n, false],
  ["/services/7587842816500557327", 7587842816500557327n, false],
  ["/nodes/n1", 1n, false],
  ["/nodes/0", 0n, false],
])("%s with lease %d is a lock: %s", (key, lease, expected) => {
  expect(isLockKey(Buffer.from(key), lease)).toBe(expected);
});
