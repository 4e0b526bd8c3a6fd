// SPDX-License-Identifier: Apache-2.0

import { describe, expect, test } from "vitest";
import { CLUSTER_KEYS, META_KEYS } from "../../api/storage-schema.ts";
import { BoltReader } from "../../core/bolt/index.ts";
import { MemoryFile } from "../../core/bolt/testing/memory-file.ts";
import { writeDatabase } from "../../core/etcd-db/index.ts";
import { encodeMember, type Member } from "../../core/membership/index.ts";
import { confStateOf, encodeConfState } from "../../core/replica/index.ts";
import { decodeMembershipV2, encodeMembershipV2 } from "../../core/snap/index.ts";
import { databaseSnapshot } from "./database-snapshot.ts";

const first: Member = { id: 1n, name: "a", peerUrls: ["p"], clientUrls: ["c"], isLearner: false };
const voter = { ...first, id: 2n };
const learner = { ...voter, isLearner: true };
const added = { ...learner, name: "", clientUrls: [] };
const uint64 = (value: number): Uint8Array => Uint8Array.of(0, 0, 0, 0, 0, 0, 0, value);

interface Sender {
  readonly index?: number;
  readonly term?: number;
  /** The members in the snapshot, in the database's rows, and in its configuration. */
  readonly sent?: readonly Member[];
  readonly rows?: readonly Member[];
  readonly configured?: readonly Member[];
  readonly removed?: readonly bigint[];
  readonly version?: string;
}

/** The leader of term 5 sends a snapshot of entry 10 in term 3, with a database that ends at `index`. */
function received(sender: Sender) {
  const { index = 12, term = 4, version = "3.5.0", removed = [] } = sender;
  const { sent = [first], rows = sent, configured = sent } = sender;
  const file = new MemoryFile();
  writeDatabase(file, (writer) => {
    writer.openBucket("cluster");
    writer.put(CLUSTER_KEYS.version, Buffer.from(version));
    writer.openBucket("members");
    for (const row of rows) writer.put(Buffer.from(`${row.id}`), Buffer.from(encodeMember(row)));
    writer.openBucket("members_removed");
    for (const id of removed) writer.put(Buffer.from(`${id}`), Buffer.from("removed"));
    writer.openBucket("meta");
    writer.put(META_KEYS.confState, encodeConfState(confStateOf(configured)));
    writer.put(META_KEYS.consistentIndex, uint64(index));
    if (version !== "3.5.0") writer.put(META_KEYS.storageVersion, Buffer.from(version));
    writer.put(META_KEYS.term, uint64(term));
  });
  const data = encodeMembershipV2({ members: sent, removedIds: [], version: "3.0.0" });
  const metadata = { index: 10, term: 3, confState: confStateOf(sent) };
  const taken = databaseSnapshot(new BoltReader(file), { snapshot: { data, metadata }, term: 5 });
  return { ...taken.metadata, ...decodeMembershipV2(taken.data) };
}

test.each([9, 10])("a database that ends at entry %i leaves the snapshot as it is", (index) => {
  const taken = received({ index, term: 0, rows: [] });
  expect(taken).toMatchObject({ index: 10, term: 3, members: [first] });
});

test.each([3, 4, 5])("a database that is ahead in term %i ends at its own entry", (term) => {
  expect(received({ term })).toMatchObject({ index: 12, term });
});

test.each([2, 6])("a database that is ahead in term %i is not of the leader's log", (term) => {
  expect(() => received({ term })).toThrow("replace the sender");
});

describe.each(["3.5.0", "3.6.0"])("a database of %s that is ahead", (version) => {
  test.for<[string, Sender & { rows: Member[] }]>([
    ["a new learner", { rows: [first, added] }],
    ["a new voter", { rows: [first, { ...added, isLearner: false }] }],
    ["a member that has started", { rows: [first, learner], configured: [first, learner] }],
    ["a promotion", { sent: [first, learner], rows: [first, voter] }],
    ["a removal", { sent: [first, voter], rows: [first], removed: [2n] }],
    ["other URLs", { rows: [{ ...first, peerUrls: ["q"], clientUrls: ["d"] }] }],
  ])("has %s", ([, sender]) => {
    const { rows: members, removed: removedIds = [] } = sender;
    const expected = { members, removedIds, version, confState: confStateOf(members) };
    expect(received({ ...sender, version })).toMatchObject(expected);
  });
});

test.for<[string, Sender, Member[]]>([
  ["an earlier promotion", { sent: [first, voter], rows: [first, learner] }, [first, voter]],
  ["the last promotion", { sent: [first, learner], configured: [first, voter] }, [first, voter]],
  ["an earlier removal", { rows: [first, voter] }, [first]],
  ["a member", { sent: [first, voter], rows: [first] }, [first, voter]],
  ["a restore", { removed: [1n] }, [first]],
])("rows of etcd 3.5 that have missed %s do not count", ([, sender, members]) => {
  expect(received(sender)).toMatchObject({ members, confState: confStateOf(members) });
});
