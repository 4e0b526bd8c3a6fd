// SPDX-License-Identifier: Apache-2.0
//
// A follower commits by itself where it is a quorum with the leader (ADR 74).
//
// An entry of the current term that a quorum has stored is committed, whoever knows it. A field that
// Raft and etcd do not use in these messages carries the knowledge:
//
//   acknowledgement   `rejectHint` is 1: this follower commits by itself
//   read request      `rejectHint` is 1: it accepts a read index that is not committed yet
//   append            `rejectHint`: the last entry that the leader has stored
//
// So a follower can answer a client before the leader knows of the commit; see `commitBound`.

import type { Raft } from "./raft.ts";
import type { Progress } from "./tracker/progress.ts";
import type { Message } from "./types.ts";

const OFFER = 1;

/** At a leader: the last entry that any member may have committed. */
export function commitBound(raft: Raft): number {
  return Math.max(raft.log.committed, raft.leaderStored);
}

/** The `rejectHint` of this member's acknowledgements and read requests. */
export function offerOf(raft: Raft): number {
  return raft.config.followerCommit ? OFFER : 0;
}

/**
 * Whether the reader may get this index now. One that is not committed may be beyond the next leader's
 * log, so the reader must ask again in each new term. etcd would wait for it forever.
 */
export function mayGetReadIndex(raft: Raft, request: Message, index: number): boolean {
  return index <= raft.log.committed || request.rejectHint === OFFER;
}

/** The leader reads a follower's acknowledgement. */
export function readOffer(raft: Raft, { rejectHint }: Message, progress: Progress): void {
  progress.commitsByItself = raft.config.followerCommit && rejectHint === OFFER;
}

/** The leader has stored its log up to `index`. Returns the followers that must be told. */
export function announceStored(raft: Raft, index: number): readonly bigint[] {
  if (!raft.config.followerCommit || index <= raft.log.committed) return [];
  // The configuration must be the one that commits these entries, and all earlier terms committed.
  if (raft.pendingConfIndex > raft.log.applied || !raft.hasCommittedInTerm()) return [];
  const followers = raft.tracker.ids.filter((id) => mayCommit(raft, id));
  if (followers.length > 0) raft.leaderStored = index;
  return followers;
}

/** The `rejectHint` of an append to this follower. */
export function announcementFor(raft: Raft, id: bigint): number {
  return raft.leaderStored > raft.log.committed && mayCommit(raft, id) ? raft.leaderStored : 0;
}

function mayCommit(raft: Raft, id: bigint): boolean {
  const progress = raft.tracker.get(id);
  if (progress?.commitsByItself !== true || progress.isLearner) return false;
  return raft.isQuorumWith(id);
}

/** The follower has accepted an append, by which its log equals the leader's up to `last`. */
export function readAnnouncement(raft: Raft, { rejectHint }: Message, last: number): void {
  if (!raft.config.followerCommit) return;
  raft.leaderStored = Math.max(raft.leaderStored, Math.min(rejectHint, last));
  commitStoredByBoth(raft);
}

export function commitStoredByBoth(raft: Raft): void {
  if (raft.leaderStored <= raft.log.committed || raft.role === "leader") return;
  const stored = raft.log.unstable.offset - 1;
  raft.log.maybeCommit({ term: raft.term, index: Math.min(raft.leaderStored, stored) });
}
