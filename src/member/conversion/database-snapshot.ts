// SPDX-License-Identifier: Apache-2.0
//
// etcd does not sync its commit index, so after a crash its database can be ahead of it. As leader, it
// then sends this database in a Raft snapshot of an earlier entry, until a quorum stores an entry of its term.
// The receiver may be needed for that quorum. The entries in between were applied, so they are committed
// and in the leader's log: the database is a valid snapshot of its own last entry (ADR 22).

import { CLUSTER_KEYS, META_KEYS } from "../../api/storage-schema.ts";
import type { BoltReader } from "../../core/bolt/index.ts";
import { readAppliedEntry } from "../../core/etcd-db/index.ts";
import { decodeMember, type Member } from "../../core/membership/index.ts";
import { EMPTY_CONF_STATE, type Snapshot } from "../../core/raft/index.ts";
import { confStateOf, decodeConfState } from "../../core/replica/index.ts";
import {
  decodeMembershipV2,
  encodeMembershipV2,
  type SnapshotMembership,
} from "../../core/snap/index.ts";

/** A Raft snapshot, with the term of the leader that has sent it. */
export interface SentSnapshot {
  readonly snapshot: Snapshot;
  readonly term: number;
}

const textOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString();

/** Whether the database's writer reads its members from it. etcd 3.5 reads them from the snapshot's data. */
export function hasMembership(reader: BoltReader): boolean {
  return reader.bucket("meta")?.get(META_KEYS.storageVersion) !== undefined;
}

/** The snapshot that describes the database: the sent one, or that of a later entry. */
export function databaseSnapshot(reader: BoltReader, sent: SentSnapshot): Snapshot {
  const { metadata } = sent.snapshot;
  const { index, term } = readAppliedEntry(reader);
  // Some releases of 3.5 do not record an entry that changes nothing, such as `alarm list`.
  if (index <= metadata.index) return sent.snapshot;
  if (term < metadata.term || term > sent.term) {
    throw new Error(
      `the database ends at entry ${index} of term ${term}, which cannot follow its snapshot's entry ` +
        `${metadata.index} in the log of term ${sent.term}: move the leadership, and replace the sender`,
    );
  }
  const membership = hasMembership(reader)
    ? storedMembership(reader)
    : membershipOf35(reader, decodeMembershipV2(sent.snapshot.data));
  const confState = confStateOf(membership.members);
  return { data: encodeMembershipV2(membership), metadata: { index, term, confState } };
}

function storedMembership(reader: BoltReader): SnapshotMembership {
  const texts = (bucket: string, part: "key" | "value"): string[] => {
    const found: string[] = [];
    const cursor = reader.bucket(bucket)?.cursor();
    for (let has = cursor?.first(); cursor && has; has = cursor.next())
      found.push(textOf(cursor[part]));
    return found;
  };
  const version = reader.bucket("cluster")?.get(CLUSTER_KEYS.version);
  return {
    members: texts("members", "value").map(decodeMember),
    removedIds: texts("members_removed", "key").map((id) => BigInt(`0x${id}`)),
    version: version && textOf(version),
  };
}

/**
 * The members of the sent snapshot, with the changes that the database shows. The rows of etcd 3.5 alone
 * are not enough: before 3.5.20 they lack promotions, and before 3.5.26 they can have former members.
 * Its stored configuration is right, but a restart can set it back to that of the sent snapshot.
 */
function membershipOf35(reader: BoltReader, earlier: SnapshotMembership): SnapshotMembership {
  const stored = storedMembership(reader);
  const row = reader.bucket("meta")?.get(META_KEYS.confState);
  const { voters, learners } = row === undefined ? EMPTY_CONF_STATE : decodeConfState(row);
  const members = new Map<bigint, Member>(earlier.members.map((member) => [member.id, member]));
  for (const member of stored.members) {
    const { id, isLearner, clientUrls } = member;
    const isVoter = voters.includes(id) || members.get(id)?.isLearner === false;
    // A new member has no client URLs yet: their entry would have recorded the commit of its addition.
    const isCurrent =
      members.has(id) || isVoter || learners.includes(id) || clientUrls.length === 0;
    if (isCurrent) members.set(id, { ...member, isLearner: isLearner && !isVoter });
  }
  // A restore can reuse an ID that is still listed as removed. A removal also deletes the member's row.
  const hasRow = (id: bigint): boolean => stored.members.some((member) => member.id === id);
  const removed = new Set([
    ...earlier.removedIds,
    ...stored.removedIds.filter((id) => !hasRow(id)),
  ]);
  return {
    members: [...members.values()].filter(({ id }) => !removed.has(id)),
    removedIds: [...removed],
    version: stored.version ?? earlier.version,
  };
}
