// SPDX-License-Identifier: Apache-2.0
//
// A new voter has no data, and its address may be wrong: if it counted at once, it could cost the
// cluster its majority. So it joins as a learner, and gets its vote when it has caught up. Only its
// ID tells it from other learners, since members of every release and of etcd keep IDs as they are:
// in their logs, their stores and the states that they send.

import { initialMemberId, type Sha1 } from "./ids.ts";
import { isStarted, type Member } from "./member.ts";

/** The first 24 bits of such an ID. The time of joining follows, in seconds, and 16 bits of a hash. */
const MARK = 0xacceden;
const SECONDS = 2 ** 24;
/** The part of the leader's log that a learner needs before it gets its vote, as in etcd. */
const READY_SHARE = 0.9;
/** How many entries it may lack then, if nobody decides for it. */
const LAG_MAX = 1000;

/** The ID of a voter that is added to a cluster. */
export function futureVoterId(
  peerUrls: readonly string[],
  unixSeconds: number,
  sha1: Sha1,
): bigint {
  const hash = initialMemberId(peerUrls, String(unixSeconds), sha1) & 0xffffn;
  return (MARK << 40n) | (BigInt(unixSeconds % SECONDS) << 16n) | hash;
}

/** Whether a learner gets its vote by itself. */
export function isFutureVoter({ id, isLearner }: Pick<Member, "id" | "isLearner">): boolean {
  return isLearner && id >> 40n === MARK;
}

/** Whether clients see a learner. A future voter was added as a voter, and is shown as one. */
export function appearsAsLearner(member: Pick<Member, "id" | "isLearner">): boolean {
  return member.isLearner && !isFutureVoter(member);
}

/** How long ago a member joined as a future voter; undefined if it did not. */
export function secondsSinceJoining(id: bigint, unixSeconds: number): number | undefined {
  if (id >> 40n !== MARK) return undefined;
  const joined = Number((id >> 16n) % BigInt(SECONDS));
  return (((unixSeconds - joined) % SECONDS) + SECONDS) % SECONDS;
}

/** What a leader knows of another member's log: its last entry there, and the last of its own. */
export interface FollowedLog {
  readonly match: number;
  readonly last: number;
}

/** Whether a learner has enough of the log to be promoted. */
export function isReady({ match, last }: FollowedLog): boolean {
  return match >= last * READY_SHARE;
}

/** What a member knows of a future voter. */
export interface FutureVoterView {
  /** Whether it is connected to this member, or is this member. */
  readonly isReached: boolean;
  /** Known to the leader alone. */
  readonly log: FollowedLog | undefined;
}

/**
 * Whether a future voter is due for promotion. It must have published itself first: an ID that has not
 * is known never to have voted, so a member without its WAL may take it.
 */
export function isDueForPromotion(
  member: Pick<Member, "clientUrls">,
  { isReached, log }: FutureVoterView,
): boolean {
  if (!isReached || !isStarted(member)) return false;
  // A follower does not know the learner's progress, so it leaves that check to the leader.
  return log === undefined || (isReady(log) && log.last - log.match <= LAG_MAX);
}
