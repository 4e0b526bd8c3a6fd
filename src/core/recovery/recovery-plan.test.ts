// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { hasAllCommitted } from "./recovery-plan.ts";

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
