// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { TransferCost } from "./transfer-cost.ts";

const MIB = 2 ** 20;

test.each([
  ["a file that does not grow, on a full disk", 120, 0, undefined],
  ["a little growth on a small disk", 125, 20, undefined],
  ["more growth on a small disk", 126, 20, "almost full"],
  ["a replaced file on a small disk", 100, 200, "almost full"],
  ["a replaced file on a large disk", 100, 300, undefined],
  ["much growth on a large disk", 1000, 9000, undefined],
])("a transfer from a file of 120 MiB: %s", (_, fileMib, freeMib, problem) => {
  const cost = new TransferCost(120 * MIB, () => freeMib * MIB);
  expect(cost.problem(fileMib * MIB)).toEqual(problem && expect.stringContaining(problem));
});
