// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { hasAllCommitted, planRepair } from "./repair-plan.ts";

const END = { index: 10, term: 2 };
const at = (id: bigint, index = 10, term = 2) => ({ id, end: { index, term } });
const THREE = [1n, 2n, 3n];

test.each([
  ["the only member", [at(1n)], [[1n]], true],
  ["one of two, which every quorum has", [at(1n)], [[1n, 2n]], true],
  ["one of three", [at(1n)], [THREE], false],
  ["two of three", [at(1n), at(2n, 9)], [THREE], true],
  ["two of four", [at(1n), at(2n)], [[...THREE, 4n]], true],
  ["two of five", [at(1n), at(2n)], [[...THREE, 4n, 5n]], false],
  ["a second one with a later entry", [at(1n), at(2n, 11)], [THREE], false],
  ["a second one with a later term", [at(1n), at(2n, 9, 3)], [THREE], false],
  ["a second one that is no voter", [at(1n), at(9n)], [THREE], false],
  ["two copies of one member", [at(1n), at(1n)], [THREE], false],
  ["a member whose other copy is later", [at(1n), at(2n), at(2n, 11)], [THREE], false],
  ["a quorum of only one configuration", [at(1n), at(2n)], [THREE, [1n, 3n, 4n]], false],
  ["no known voters", [at(1n)], [[]], false],
])(
  "the proof that no committed entry is missing, with %s",
  (_name, witnesses, voters, isProven) => {
    expect(hasAllCommitted(END, witnesses, voters)).toBe(isProven);
  },
);

/** The entries after `base` up to `last`, of which none is known to be committed. */
const run = (base: number, last: number, term: number) => ({
  base,
  last,
  commit: 0,
  terms: [{ from: base, term }],
});

test.each([
  ["continues it", [run(5, 20, 2)], ["10-20"]],
  ["has an earlier leader's entry at its index", [run(5, 20, 1)], []],
  ["has a later leader's entry at its index", [run(5, 20, 3)], []],
  ["begins after a gap", [run(11, 20, 2)], []],
  ["has a gap that another fills", [run(15, 20, 2), run(5, 16, 2)], ["10-15", "15-20"]],
  ["disagrees with the one that fills its gap", [run(15, 20, 3), run(5, 16, 2)], ["10-16"]],
])("the entries for the newest store, from a WAL that %s", (_name, runs, steps) => {
  const plan = planRepair([{ index: 7, term: 2 }, END], runs);
  expect(plan?.store).toBe(END);
  expect(plan?.steps.map(({ from, to }) => `${from}-${to}`)).toEqual(steps);
});
