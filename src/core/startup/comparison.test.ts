// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { differenceOf, verdictOf } from "./comparison.ts";

const OWN = { index: 40, term: 3, revision: 30, entry: 1, write: 2 };

test.each([
  ["the same position", {}, undefined],
  ["later writes", { index: 50, term: 4, revision: 40 }, undefined],
  ["an earlier position", { index: 35, term: 2, revision: 26 }, undefined],
  ["compacted samples", { entry: undefined, write: undefined }, undefined],
  ["an unknown term", { term: 0 }, undefined],
  ["no entry yet", { index: 0, term: 0, revision: 1000 }, undefined],
  ["another revision at the same index", { revision: 32 }, "keys"],
  ["a lower revision at a later index", { index: 50, revision: 29 }, "keys"],
  ["a higher revision at an earlier index", { index: 39, revision: 31 }, "keys"],
  ["more new revisions than entries", { index: 42, revision: 33 }, "keys"],
  ["another write", { index: 50, revision: 35, write: 9 }, "keys"],
  ["another request", { entry: 9, revision: 32 }, "log"],
  ["another term at the same index", { term: 4, entry: undefined }, "log"],
  ["a later term at an earlier index", { index: 12, term: 4, revision: 5 }, "log"],
])("a peer with %s", (_name, change, difference) => {
  expect(differenceOf(OWN, { ...OWN, ...change })).toBe(difference);
  expect(differenceOf({ ...OWN, ...change }, OWN)).toBe(difference);
});

test.each([
  ["", "confirmed"],
  ["=?", "confirmed"],
  ["=!", "confirmed"],
  ["??", "unknown"],
  ["=???", "unknown"],
  ["!!", "contradicted"],
  ["!!!?", "contradicted"],
  ["!", "disputed"],
  ["!#", "disputed"],
  ["!?", "disputed"],
  ["=!!", "disputed"],
  ["!!??", "disputed"],
])("beside the voters '%s', a member is %s", (others, verdict) => {
  const results = [...others].map((sign) => (({ "=": "same", "!": 1, "#": 2 }) as const)[sign]);
  expect(verdictOf(results)).toBe(verdict);
});
