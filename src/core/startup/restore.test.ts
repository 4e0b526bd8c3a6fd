// SPDX-License-Identifier: Apache-2.0
//
// test/sim/startup/restores.test.ts explores `restoreStep`.

import { expect, test } from "vitest";
import { revisionAfterRestore } from "../../base/revision-key.ts";

test.each([
  ["a right clock", 35, Date.UTC(2027, 0), 22_092_480_000_000],
  ["a second later", 22_092_480_099_999, Date.UTC(2027, 0) + 1000, 22_092_480_100_000],
  ["a clock that is behind", 22_092_480_000_000, Date.UTC(2026, 0), 22_093_480_000_000],
  ["an unset clock", 35, 0, 1_000_000_035],
  ["an absurd clock", 35, Date.UTC(9999, 0), 1_000_000_035],
])("the revision after a restore with %s", (_, seen, unixMs, expected) => {
  expect(revisionAfterRestore(seen, unixMs)).toBe(expected);
});
