// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { expect, test } from "vitest";
import { FIRST_OLD_SEED } from "./old-cluster.ts";
import { World } from "./world.ts";

test.each([
  { bits: 31, seed: FIRST_OLD_SEED + 2 },
  { bits: 32, seed: FIRST_OLD_SEED + 5 },
])("all guarantees hold while the counters pass 2^$bits", async ({ bits, seed }) => {
  const world = new World({ seed });
  expect(Math.max(...Object.values(world.age ?? {}))).toBeLessThan(2 ** bits);
  await world.run();
  const leader = world.leader();
  expect(leader?.replica.appliedIndex).toBeGreaterThan(2 ** bits);
  expect(leader?.store.currentRevision).toBeGreaterThan(2 ** bits);
  expect(leader?.machine.clock.monotonicMs()).toBeGreaterThan(2 ** bits);
});
