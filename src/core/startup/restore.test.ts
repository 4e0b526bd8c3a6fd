// SPDX-License-Identifier: Apache-2.0
//
// test/sim/startup/restores.test.ts explores `restoreStep`.

import { expect, test } from "vitest";
import { revisionAfterRestore } from "../../base/revision-key.ts";
import { learnedFingerprint } from "./restore.ts";

test.each([
  ["a right clock", 35, Date.UTC(2027, 0), 22_092_480_000_000],
  ["a second later", 22_092_480_099_999, Date.UTC(2027, 0) + 1000, 22_092_480_100_000],
  ["a clock that is behind", 22_092_480_000_000, Date.UTC(2026, 0), 22_093_480_000_000],
  ["an unset clock", 35, 0, 1_000_000_035],
  ["an absurd clock", 35, Date.UTC(9999, 0), 1_000_000_035],
])("the revision after a restore with %s", (_, seen, unixMs, expected) => {
  expect(revisionAfterRestore(seen, unixMs)).toBe(expected);
});

test.each<[string, bigint[], [bigint, string | undefined][], string | undefined]>([
  ["a peer's", [1n, 2n, 3n], [[2n, "1.0.a"]], "1.0.a"],
  ["none while a peer may have one", [1n, 2n, 3n], [[2n, undefined]], undefined],
  ["none from a stranger", [1n, 2n], [[9n, "1.0.a"]], undefined],
  ["none before it lists itself", [2n], [[2n, undefined]], undefined],
  ["a constant once no peer has one", [1n, 2n], [[2n, undefined]], "0"],
])("a migrated member adopts as its fingerprint %s", (_, members, heard, expected) => {
  expect(learnedFingerprint(1n, members, new Map(heard))).toBe(expected);
});
