// SPDX-License-Identifier: Apache-2.0
// @module-tag store

import { expect, test } from "vitest";
import { isThorough, sampleOf } from "../../support/harness/thorough.ts";
import { killAll, kindNames } from "./kill-runs.ts";

const RUNS = isThorough ? 2 : 1;
const kinds = sampleOf(kindNames, 4);
/** A busy machine takes over a second per run, and each kind needs some additional runs. */
const TIMEOUT_MS = 400_000;

test(
  "what is killed at any moment leaves the old state or the new one, and the next run goes on",
  async () => {
    const tallies = await killAll({ kinds, runs: RUNS, seed: 4, revisions: 1000 });
    for (const { before, between, after } of tallies.values()) {
      expect(before + between + after).toBe(RUNS);
    }
    expect([...tallies.keys()]).toEqual(kinds);
  },
  TIMEOUT_MS,
);
