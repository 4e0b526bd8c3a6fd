// SPDX-License-Identifier: Apache-2.0
//
// An election that does not wait for the timeout, because the leader's process is gone (ADR 73).
//
// Every voter with that evidence forgets the leader and asks for pre-votes at once. Where two such
// requests meet, the longer log has precedence, and then the lower ID. The other member gives up, so
// that the votes do not split. Invariants:
//
// - Only pre-votes are affected, so Raft's safety does not depend on the evidence.
// - A member that still hears its leader ignores them: a wrong suspicion needs a quorum to have an effect.
// - It ends with the next leader, or when the member's election timer would have expired anyway.

import { hex } from "./describe.ts";
import { campaignIfAllowed } from "./election.ts";
import type { Raft } from "./raft.ts";
import { createMessage, type Message, NONE, MessageType as T } from "./types.ts";

/** The process of the member `id` seems to have ended. Returns whether it was the leader, and is forgotten. */
export function onMemberGone(raft: Raft, id: bigint): boolean {
  const { preVote, readOnlyOption } = raft.config;
  const isAllowed = preVote && readOnlyOption === "safe" && !raft.isLearner;
  if (!isAllowed || raft.role !== "follower" || raft.lead !== id) return false;
  raft.logger.info(
    `${raft.hexId} forgetting leader ${hex(id)} at term ${raft.term} before the election ` +
      "timeout: its connections are closed, and it refuses new ones",
  );
  raft.lead = NONE;
  raft.earlyTicks = Math.max(raft.randomizedElectionTimeout - raft.electionElapsed, 0);
  if (raft.isPromotable && raft.campaignHold === "none") campaignIfAllowed(raft, "pre-election");
  return true;
}

/** Asks again: a request may be lost, or arrive before its receiver has the evidence. */
export function tickEarlyElection(raft: Raft): void {
  if (raft.earlyTicks === 0) return;
  raft.earlyTicks = raft.lead === NONE ? raft.earlyTicks - 1 : 0;
  if (!isEarlyPreCandidate(raft)) return;
  for (const to of raft.tracker.config.voters.ids) if (to !== raft.id) askPreVote(raft, to);
}

/**
 * Decides which of two pre-candidates continues. Returns true if it is this one: the other's request
 * then gets no response.
 */
export function overrulesPreVote(raft: Raft, { from, term, logTerm, index }: Message): boolean {
  if (!isEarlyPreCandidate(raft) || term !== raft.term + 1) return false;
  if (!raft.tracker.config.voters.has(from)) return false;
  const own = raft.log.lastId();
  const longerBy = own.term - logTerm || own.index - index;
  if (longerBy < 0 || (longerBy === 0 && from < raft.id)) {
    raft.becomeFollower(raft.term, NONE);
    return false;
  }
  // The sender has no leader now, but may have had one when it was asked first.
  askPreVote(raft, from);
  return true;
}

function isEarlyPreCandidate(raft: Raft): boolean {
  return raft.earlyTicks > 0 && raft.role === "pre-candidate";
}

function askPreVote(raft: Raft, to: bigint): void {
  const { term: logTerm, index } = raft.log.lastId();
  raft.send(createMessage({ type: T.MsgPreVote, to, term: raft.term + 1, index, logTerm }));
}
