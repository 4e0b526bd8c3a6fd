// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { TransferCost } from "./transfer-cost.ts";

const MIB = 2 ** 20;
const usage = (fileMib: number) => ({ fileBytes: fileMib * MIB, highestUsedBytes: 100 * MIB });

test.each([
  ["a file that does not grow, on a full disk", 120, 0, false, undefined],
  ["a little growth on a small disk", 125, 20, false, undefined],
  ["more growth on a small disk", 126, 20, true, "almost full"],
  ["a replaced file on a small disk", 100, 200, true, "almost full"],
  ["a replaced file on a large disk", 100, 300, false, undefined],
  ["a file that needs no defragmentation yet", 223, 9000, false, undefined],
  ["a file that needs one", 224, 9000, false, "grown too much"],
  ["a Raft snapshot of a file that needs one", 224, 9000, true, undefined],
])("a transfer from a file of 120 MiB: %s", (_, fileMib, freeMib, isForMember, problem) => {
  const cost = new TransferCost(usage(120), { diskFreeBytes: () => freeMib * MIB, isForMember });
  expect(cost.problem(usage(fileMib))).toEqual(problem && expect.stringContaining(problem));
});
