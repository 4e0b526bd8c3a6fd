// SPDX-License-Identifier: Apache-2.0
//
// Whom etcd's alarm `CORRUPT` names, from the hashes of all members at one revision.

import { majorityOf } from "../../base/majority.ts";
import type { StoredHash } from "../../core/mvcc/index.ts";

/** Stands for all members if it is unknown which of them is wrong. */
export const WHOLE_CLUSTER = 0n;

/** The hash of another member's keys; undefined if it does not return one. */
export interface PeerHash {
  readonly id: bigint;
  readonly hash: StoredHash | undefined;
}

/** Hashes are only comparable if the same revisions were compacted before. */
export function isComparable(own: StoredHash, other: StoredHash | undefined): other is StoredHash {
  return other?.compactRevision === own.compactRevision;
}

/** Whether any other member has different data at the same revision. */
export function isContradicted(own: StoredHash, peers: readonly PeerHash[]): boolean {
  return peers.some(({ hash }) => isComparable(own, hash) && hash.hash !== own.hash);
}

/** The members that differ from the majority of all members, including this one. */
export function differingMembers(
  ownId: bigint,
  own: StoredHash,
  peers: readonly PeerHash[],
): bigint[] {
  const members = [{ id: ownId, hash: own }, ...peers].flatMap(({ id, hash }) =>
    isComparable(own, hash) ? [{ id, hash: hash.hash }] : [],
  );
  const groups = [...Map.groupBy(members, ({ hash }) => hash).values()];
  if (groups.length === 1) return [];
  const majority = majorityOf(peers.length + 1);
  const right = groups.find((group) => group.length >= majority);
  if (right === undefined) return [WHOLE_CLUSTER];
  return groups.flatMap((group) => (group === right ? [] : group.map(({ id }) => id)));
}
