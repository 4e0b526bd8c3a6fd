// SPDX-License-Identifier: Apache-2.0

import { Metadata } from "../api/gen/etcdserverpb.ts";
import { sha1 } from "../base/sha1.ts";
import {
  clusterIdOf,
  encodeMember,
  initialMemberId,
  type Member,
} from "../core/membership/index.ts";
import {
  ConfChangeType,
  type Entry,
  EntryType,
  encodeConfChange,
  encoded,
  type HardState,
  NONE,
} from "../core/raft/index.ts";

/**
 * A member's identity: fixed for the lifetime of its data directory, stored in the log's metadata.
 */
export interface Identity {
  readonly memberId: bigint;
  readonly clusterId: bigint;
}

export function encodeMetadata(identity: Identity): Uint8Array {
  return Metadata.encode({ NodeID: identity.memberId, ClusterID: identity.clusterId });
}

export function decodeMetadata(bytes: Uint8Array): Identity {
  const { NodeID, ClusterID } = Metadata.decode(bytes);
  return { memberId: NodeID ?? 0n, clusterId: ClusterID ?? 0n };
}

/** The term of the entries that a bootstrap or a restore writes. */
export const INITIAL_TERM = 1;

export interface InitialMember {
  readonly name: string;
  readonly peerUrls: readonly string[];
}

/** The first entries of every founding member of a cluster, equal on all of them. */
export interface Founding {
  readonly identity: Identity;
  /** Ascending by ID. */
  readonly members: readonly Member[];
  readonly hardState: HardState;
  readonly entries: readonly Entry[];
}

/** The first log of a new cluster: one conf change per member, ascending by ID, all committed. */
export function bootstrapCluster(
  members: readonly InitialMember[],
  own: string,
  token: string,
): Founding {
  const identified = members
    .map(({ name, peerUrls }): Member => {
      const id = initialMemberId(peerUrls, token, sha1);
      return { id, peerUrls, isLearner: false, name, clientUrls: [] };
    })
    .sort((a, b) => (a.id < b.id ? -1 : 1));
  const memberId = identified.find((member) => member.name === own)?.id ?? NONE;
  const clusterId = clusterIdOf(
    identified.map((member) => member.id),
    sha1,
  );
  const entries = identified.map((member, position): Entry => {
    const context = new TextEncoder().encode(encodeMember(member));
    const change = { id: 0n, type: ConfChangeType.addNode, nodeId: member.id, context };
    return {
      type: EntryType.confChange,
      term: INITIAL_TERM,
      index: position + 1,
      data: encoded(encodeConfChange, change),
    };
  });
  const hardState = { term: INITIAL_TERM, vote: NONE, commit: entries.length };
  return { identity: { memberId, clusterId }, members: identified, hardState, entries };
}
