// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import type { Member } from "../membership/index.ts";
import { canOthersServe, type RepairView, repairStep } from "./repair.ts";

const member = (id: bigint): Member => ({
  id,
  name: `n${id}`,
  peerUrls: [],
  clientUrls: [],
  isLearner: false,
});
const peers = (...states: (boolean | "down")[]): RepairView["isCorrupt"] =>
  new Map(
    states.flatMap((state, at) => (state === "down" ? [] : [[BigInt(at + 2), state] as const])),
  );
const HEALTHY: RepairView = {
  ownId: 1n,
  leader: 2n,
  members: [1n, 2n, 3n].map(member),
  isCorrupt: peers(false, false),
  mayRejoin: true,
  awaitsOperator: false,
  rejoinedIds: [],
  unixSeconds: 2_000_000_000,
};

test.each<[string, Partial<RepairView>, string]>([
  ["healthy peers", {}, "stop"],
  ["another corrupt follower", { isCorrupt: peers(false, true) }, "stop"],
  ["a member that is down", { isCorrupt: peers(false, "down") }, "serve"],
  ["a corrupt leader", { isCorrupt: peers(true, false) }, "serve"],
  ["no leader", { leader: 0n }, "serve"],
  ["keys that a majority contradicts", { awaitsOperator: true }, "serve"],
  ["no --rejoin", { mayRejoin: false }, "serve"],
  ["no other member", { members: [member(1n)], leader: 1n, isCorrupt: peers() }, "serve"],
  ["the leadership", { leader: 1n, mayRejoin: false }, "transfer"],
  ["the leadership of corrupt members", { leader: 1n, isCorrupt: peers(true, true) }, "serve"],
])("a corrupt member with %s", (_name, change, kind) => {
  expect(repairStep({ ...HEALTHY, ...change }).kind).toBe(kind);
});

test("the leadership goes only to an intact voter", () => {
  const view = { ...HEALTHY, leader: 1n, isCorrupt: peers(true, false) };
  expect(repairStep(view)).toEqual({ kind: "transfer", candidates: [3n] });
});

test.each<[string, Partial<RepairView>, boolean]>([
  ["two intact peers", {}, true],
  ["a corrupt peer", { isCorrupt: peers(false, true) }, false],
  ["a peer that is down", { isCorrupt: peers(false, "down") }, false],
  ["no other member", { members: [member(1n)], isCorrupt: peers() }, false],
])("whether the others can serve, with %s", (_name, change, canServe) => {
  expect(canOthersServe({ ...HEALTHY, ...change })).toBe(canServe);
});
