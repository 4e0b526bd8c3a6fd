// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { expect, test } from "vitest";
import { isThorough } from "../../support/harness/thorough.ts";
import type { Defect } from "./member.ts";
import { World } from "./world.ts";

const SEEDS = Number(process.env["BACKUP_SEEDS"] ?? (isThorough ? 130 : 10));
const TIMEOUT = { timeout: 120_000 + 4000 * SEEDS };

test(
  "the invariants of backups hold through clones, recoveries, replaced members and outages",
  TIMEOUT,
  async () => {
    const outcomes = { exact: 0, refused: 0, steady: 0, pruned: 0 };
    for (let seed = 1; seed <= SEEDS; seed++) {
      const world = new World(seed);
      await expect(world.run(), `seed ${seed}`).resolves.toBeUndefined();
      outcomes.exact += world.outcomes.exact;
      outcomes.refused += world.outcomes.refused;
      outcomes.steady += world.outcomes.steady;
      outcomes.pruned += world.outcomes.pruned;
    }
    // Refusing every restore would satisfy the invariants too.
    expect(outcomes.exact).toBeGreaterThan(outcomes.refused / 2);
    expect(outcomes.steady).toBeGreaterThanOrEqual(SEEDS / 2);
    expect(outcomes.pruned).toBeGreaterThan(0);
    expect(outcomes.pruned).toBeLessThan(outcomes.steady);
  },
);

/** Each search starts at a seed that is known to be near a violation. */
test.each<[Defect, number, RegExp]>([
  ["uploads plaintext", 1, /^plaintext/],
  ["checks only at its start", 3, /^deleted/],
  ["infers the branch point", 42, /^restore/],
  ["schedules by wall time", 20, /^resumption/],
  ["measures attempts", 5, /^lag/],
  ["forgets its files after a failed upload", 5, /^timeline/],
  ["keeps the files of replaced members", 17, /^growth/],
  ["demands the last state", 10, /^latest/],
])("the model fails if a member %s", TIMEOUT, async (defect, firstSeed, violation) => {
  let found = "";
  for (let seed = firstSeed; seed < firstSeed + 60 && !violation.test(found); seed++)
    found = await new World(seed, defect).run().then(
      () => "",
      (error: Error) => error.message,
    );
  expect(found).toMatch(violation);
});
