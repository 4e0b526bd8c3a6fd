// SPDX-License-Identifier: Apache-2.0

import { hex } from "./describe.ts";
import { campaignIfAllowed } from "./election.ts";
import type { StepResult } from "./errors.ts";
import { followLeader } from "./follow.ts";
import type { Raft } from "./raft.ts";
import { type Message, NONE, MessageType as T } from "./types.ts";

/** A message of the own term, or a local one, at a follower. */
export function stepFollower(raft: Raft, message: Message): StepResult {
  switch (message.type) {
    case T.MsgProp:
      return forwardProposal(raft, message);
    case T.MsgApp:
    case T.MsgHeartbeat:
    case T.MsgSnap:
      raft.electionElapsed = 0;
      raft.lead = message.from;
      followLeader(raft, message);
      return "ok";
    case T.MsgTransferLeader:
      forward(raft, message, "leader transfer msg");
      return "ok";
    case T.MsgReadIndex:
      forward(raft, message, "index reading msg");
      return "ok";
    case T.MsgForgetLeader:
      forgetLeader(raft);
      return "ok";
    case T.MsgTimeoutNow:
      onTimeoutNow(raft, message);
      return "ok";
    case T.MsgReadIndexResp:
      onReadIndexResponse(raft, message);
      return "ok";
    default:
      return "ok";
  }
}

function forwardProposal(raft: Raft, message: Message): StepResult {
  const { hexId, lead, term, logger } = raft;
  if (lead === NONE) {
    logger.info(`${hexId} no leader at term ${term}; dropping proposal`);
    return "dropped";
  }
  if (raft.config.disableProposalForwarding) {
    logger.info(
      `${hexId} not forwarding to leader ${hex(lead)} at term ${term}; dropping proposal`,
    );
    return "dropped";
  }
  // A term stays: with it, the sender knows when the proposal can no longer be committed.
  raft.send({ ...message, to: lead });
  return "ok";
}

/** Forwards a request to the leader, or drops it if there is none. */
function forward(raft: Raft, message: Message, what: string): void {
  if (raft.lead === NONE) {
    raft.logger.info(`${raft.hexId} no leader at term ${raft.term}; dropping ${what}`);
    return;
  }
  // A message from a member that took this one for the leader has a term.
  raft.send({ ...message, to: raft.lead, term: 0 });
}

/** The member now votes for others, but does not campaign earlier itself. */
function forgetLeader(raft: Raft): void {
  if (raft.config.readOnlyOption === "lease-based") {
    // The leader relies on the lease that this member granted it.
    raft.logger.error("ignoring MsgForgetLeader due to ReadOnlyLeaseBased");
  } else if (raft.lead !== NONE) {
    raft.logger.info(`${raft.hexId} forgetting leader ${hex(raft.lead)} at term ${raft.term}`);
    raft.lead = NONE;
  }
}

function onTimeoutNow(raft: Raft, { from }: Message): void {
  if (raft.campaignHold === "never") {
    raft.logger.warn(`${raft.hexId} ignored MsgTimeoutNow from ${hex(from)}: its WAL is stalled`);
    return;
  }
  raft.logger.info(
    `${raft.hexId} [term ${raft.term}] received MsgTimeoutNow from ${hex(from)} and starts an ` +
      "election to get leadership.",
  );
  // A transfer skips the pre-vote: the leader itself wants this member to win.
  campaignIfAllowed(raft, "transfer");
}

function onReadIndexResponse(raft: Raft, { from, index, entries }: Message): void {
  const [entry, ...others] = entries;
  if (entry === undefined || others.length > 0) {
    raft.logger.error(
      `${raft.hexId} invalid format of MsgReadIndexResp from ${hex(from)}, ` +
        `entries count: ${entries.length}`,
    );
    return;
  }
  raft.readStates.push({ index, requestCtx: entry.data });
}
