// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { RevisionSet } from "./revision-set.ts";

test("a set has exactly the revisions that were added", () => {
  const subs = [...Array(100).keys(), 1_000_000];
  const all = [1, 2, 2 ** 32 + 1].flatMap((main) => subs.map((sub) => [main, sub] as const));
  const added = all.filter((_, at) => at % 7 < 2);
  const set = new RevisionSet();
  for (const revision of added) set.add(...revision);
  expect(all.filter((revision) => set.has(...revision))).toEqual(added);
});
