// SPDX-License-Identifier: Apache-2.0
// Runs a tiny micro benchmark of raft, to keep it working, and those checks that do not depend on
// the machine's load.

import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { expect, test } from "vitest";
import { heapOverEntries, runRaftBench } from "../../../bench/micro/raft.bench.ts";
import { PAYLOAD_BYTES } from "../../../bench/micro/raft-loop.ts";

/** Less than eight bytes per entry. */
const GROWTH_BYTES_MAX = 1_000_000;
const STEP_ENTRIES = 200_000;

/** Returns the garbage collector, which test workers do not expose by default. */
function collector(): () => void {
  setFlagsFromString("--expose-gc");
  const collect: unknown = runInNewContext("gc");
  if (typeof collect !== "function") throw new Error("no collector");
  return () => collect();
}

test("the benchmark of raft applies what it proposes", () => {
  const figures = runRaftBench(640);
  expect(figures.map(({ row }) => row)).toContain("three voters, leader, 64 at once");
  for (const { row, checksum } of figures) {
    expect(checksum / PAYLOAD_BYTES, row).toBeGreaterThanOrEqual(640);
  }
});

test("the heap of a leader does not grow with the number of entries it has seen", () => {
  const used = heapOverEntries(3 * STEP_ENTRIES, 3, collector());
  const [, second = 0, third = 0] = used;
  expect(third - second).toBeLessThan(GROWTH_BYTES_MAX);
});
