// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { CLUSTER_KEYS, META_KEYS } from "../api/storage-schema.ts";
import { BoltReader } from "../core/bolt/index.ts";
import { MemoryFile } from "../core/bolt/testing/memory-file.ts";
import { writeDatabase } from "../core/etcd-db/index.ts";
import { encodeMember, type Member } from "../core/membership/index.ts";
import { EMPTY_CONF_STATE } from "../core/raft/index.ts";
import { encodeMembershipV2 } from "../core/snap/index.ts";
import { snapshotBoundary } from "./snapshot-boundary.ts";

const member: Member = { id: 1n, name: "a", peerUrls: ["p"], clientUrls: ["c"], isLearner: false };
const uint64 = (value: number): Uint8Array => Uint8Array.of(0, 0, 0, 0, 0, 0, 0, value);

/** The leader of term 5 sends a snapshot of entry 10 in term 3, with a database that ends at `index`. */
function boundaryOf({
  index = 12,
  term = 4,
  stored = member,
  members = [member],
  voters = [1n],
  learners = [] as bigint[],
  version = "3.5.0",
}) {
  const file = new MemoryFile();
  writeDatabase(file, (writer) => {
    writer.openBucket("cluster");
    writer.put(CLUSTER_KEYS.version, Buffer.from("3.5.0"));
    writer.openBucket("members");
    writer.put(Buffer.from("1"), Buffer.from(encodeMember(stored)));
    writer.openBucket("meta");
    writer.put(META_KEYS.consistentIndex, uint64(index));
    writer.put(META_KEYS.term, uint64(term));
  });
  const data = encodeMembershipV2({ members, removedIds: [], version });
  const metadata = { index: 10, term: 3, confState: { ...EMPTY_CONF_STATE, voters, learners } };
  return snapshotBoundary(new BoltReader(file), { snapshot: { data, metadata }, term: 5 });
}

test("a database at the snapshot's entry gets the snapshot's term, whatever its members", () => {
  expect(boundaryOf({ index: 10, term: 0, members: [] })).toEqual({ consistentIndex: 10, term: 3 });
});

test.each([3, 4])("a database that is ahead in term %i ends at its own entry", (term) => {
  expect(boundaryOf({ term })).toEqual({ consistentIndex: 12, term });
});

test("the name of a member that has never started is no difference", () => {
  const stored = { ...member, clientUrls: [] };
  expect(boundaryOf({ stored, members: [{ ...stored, name: "" }] }).consistentIndex).toBe(12);
});

test.each([
  ["is behind", { index: 9, term: 3 }],
  ["is ahead in an earlier term", { term: 2 }],
  ["is ahead in the leader's term", { term: 5 }],
  ["is ahead with other voters", { voters: [1n, 2n] }],
  ["is ahead with other learners", { learners: [2n] }],
  ["is ahead with other URLs", { members: [{ ...member, peerUrls: ["q"] }] }],
  ["is ahead with another cluster version", { version: "3.6.0" }],
])("a database that %s is rejected", (_, change) => {
  expect(() => boundaryOf(change)).toThrow("its snapshot is of entry 10");
});
