// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import type { StoredHash } from "../../core/mvcc/index.ts";
import { differingMembers, type PeerHash, WHOLE_CLUSTER } from "./differing-members.ts";

const stored = (hash: number, compactRevision = 5): StoredHash => ({
  kind: "hash",
  hash,
  compactRevision,
  hashRevision: 9,
  currentRevision: 9,
});
const peer = (id: bigint, hash?: StoredHash): PeerHash => ({ id, hash });

test("who differs from the majority is named, also when it is the leader", () => {
  const own = stored(1);
  const other = stored(2);
  expect(differingMembers(1n, own, [peer(2n, own), peer(3n, own)])).toEqual([]);
  expect(differingMembers(1n, own, [peer(2n, own), peer(3n, other)])).toEqual([3n]);
  expect(differingMembers(1n, own, [peer(2n, other), peer(3n, other)])).toEqual([1n]);
});

test("without a majority nobody can tell who is wrong", () => {
  expect(differingMembers(1n, stored(1), [peer(2n, stored(2))])).toEqual([WHOLE_CLUSTER]);
  const all = [peer(2n, stored(2)), peer(3n, stored(3))];
  expect(differingMembers(1n, stored(1), all)).toEqual([WHOLE_CLUSTER]);
  expect(differingMembers(1n, stored(1), [peer(2n, stored(2)), peer(3n)])).toEqual([WHOLE_CLUSTER]);
});

test("members that compacted elsewhere, or tell nothing, are not compared", () => {
  expect(differingMembers(1n, stored(1), [peer(2n, stored(2, 6)), peer(3n)])).toEqual([]);
});
