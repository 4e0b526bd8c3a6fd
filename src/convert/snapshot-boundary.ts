// SPDX-License-Identifier: Apache-2.0
//
// etcd does not sync its commit index, so after a power loss its database can be ahead of it. As leader, it
// then sends this database in a Raft snapshot of an earlier entry, until a quorum stores an entry of its term.
// The receiver may be needed for that quorum. The entries in between were applied, so they are committed
// and in the leader's log: the database is a valid snapshot of its own last entry (ADR 22).

import { isDeepStrictEqual } from "node:util";
import { CLUSTER_KEYS } from "../api/storage-schema.ts";
import type { Boundary } from "../core/backend/index.ts";
import type { BoltReader } from "../core/bolt/index.ts";
import { readAppliedEntry } from "../core/etcd-db/index.ts";
import { decodeMember, type Member } from "../core/membership/index.ts";
import type { Snapshot } from "../core/raft/index.ts";
import { decodeMembershipV2 } from "../core/snap/index.ts";

/** A Raft snapshot, with the term of the leader that has sent it. */
export interface SentSnapshot {
  readonly snapshot: Snapshot;
  readonly term: number;
}

/** The entry at which the database of a Raft snapshot ends. Throws if the two do not match. */
export function snapshotBoundary(reader: BoltReader, sent: SentSnapshot): Boundary {
  const { index, term } = sent.snapshot.metadata;
  const found = readAppliedEntry(reader);
  if (found.index === index) return { consistentIndex: index, term };
  const mismatch = `the database ends at entry ${found.index}, its snapshot is of entry ${index}`;
  // With any other term, the entry is not one that the leader has applied before its restart.
  if (found.index < index || found.term < term || found.term >= sent.term)
    throw new Error(mismatch);
  if (!hasMembershipOf(reader, sent.snapshot))
    throw new Error(`${mismatch}, and their membership differs`);
  return { consistentIndex: found.index, term: found.term };
}

/** Raft takes its voters from the snapshot, and so does the store if the sender is etcd 3.5. */
function hasMembershipOf(reader: BoltReader, { data, metadata }: Snapshot): boolean {
  const textOf = (row: Uint8Array): string => Buffer.from(row).toString();
  const stored = new Set<Member>();
  const cursor = reader.bucket("members")?.cursor();
  for (let found = cursor?.first(); cursor && found; found = cursor.next())
    stored.add(published(decodeMember(textOf(cursor.value))));
  const idsOf = (isLearner: boolean): Set<bigint> =>
    new Set([...stored].filter((each) => each.isLearner === isLearner).map(({ id }) => id));
  const storedVersion = reader.bucket("cluster")?.get(CLUSTER_KEYS.version);
  const { members, version } = decodeMembershipV2(data);
  const { voters, learners } = metadata.confState;
  return isDeepStrictEqual(
    [stored, idsOf(false), idsOf(true), storedVersion && textOf(storedVersion)],
    [new Set(members.map(published)), new Set(voters), new Set(learners), version],
  );
}

/** An initial member that has never started has its name only in the database. */
function published(member: Member): Member {
  return member.clientUrls.length > 0 ? member : { ...member, name: "" };
}
