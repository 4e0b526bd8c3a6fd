// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import type { Member } from "../../../api/gen/etcdserverpb.ts";
import { nextStep, refusalOf, type Situation } from "./replace-steps.ts";

const member = (ID: bigint, isLearner = false): Member => ({
  ID,
  name: `m${ID}`,
  peerURLs: [`http://m${ID}:2380`],
  clientURLs: [],
  isLearner,
});
const three = [1n, 2n, 3n].map((id) => member(id));
const added = member(4n, true);
const voter = member(4n);

const replacing = (...alive: readonly bigint[]): Situation => ({
  id: 3n,
  name: "m4",
  urls: added.peerURLs,
  alive: new Set(alive),
  wasRemoved: false,
});

test("a member that lives leaves when the new one has its vote", () => {
  const situation = replacing(1n, 2n, 3n);
  const kinds = [three, [...three, added], [...three, voter], [...three.slice(0, 2), voter]];
  expect(kinds.map((members) => nextStep(members, situation).kind)).toEqual([
    "add",
    "promote",
    "remove",
    "done",
  ]);
});

test("a dead member leaves first", () => {
  const situation = replacing(1n, 2n);
  const two = three.slice(0, 2);
  const kinds = [three, two, [...two, added], [...two, voter]];
  expect(kinds.map((members) => nextStep(members, situation).kind)).toEqual([
    "remove",
    "add",
    "promote",
    "done",
  ]);
});

test("nothing begins that could not end", () => {
  expect(refusalOf(three, replacing(1n, 2n))).toBe(undefined);
  expect(refusalOf(three, replacing(1n))).toContain(
    "only 1 of 3 voting members respond, but membership changes need 2",
  );
  expect(refusalOf(three.slice(0, 2), replacing(1n, 2n))).toContain(
    "member 3 is not in the cluster",
  );
  expect(refusalOf(three.slice(0, 2), { ...replacing(1n, 2n), wasRemoved: true })).toBe(undefined);
  const taken = { ...replacing(1n, 2n), urls: ["http://m2:2380"] };
  expect(refusalOf(three, taken)).toContain("belong to member 2, which is named m2");
  const same = { ...replacing(1n, 2n, 3n), urls: ["http://m3:2380"] };
  expect(refusalOf(three, same)).toContain("still running on these peer URLs");
  expect(refusalOf(three, { ...same, alive: new Set([1n, 2n]) })).toBe(undefined);
});
