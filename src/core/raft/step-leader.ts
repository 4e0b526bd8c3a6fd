// SPDX-License-Identifier: Apache-2.0

import { hex } from "./describe.ts";
import type { StepResult } from "./errors.ts";
import { announceStored, readOffer } from "./follower-commit.ts";
import { proposeEntries } from "./proposals.ts";
import type { Raft } from "./raft.ts";
import { confirmReads, leaderReadIndex, releasePostponedReads } from "./read-index.ts";
import { type AppendReceipt, readReceipt } from "./receipts.ts";
import {
  broadcastCommit,
  broadcastHeartbeat,
  maybeCommit,
  maybeSendAppend,
  sendAppend,
} from "./replication.ts";
import type { Progress } from "./tracker/progress.ts";
import { continueTransfer, transferLeadership } from "./transfer.ts";
import { type Message, NONE, MessageType as T } from "./types.ts";

/** A message of the own term, or a local one, at the leader. */
export function stepLeader(raft: Raft, message: Message): StepResult {
  switch (message.type) {
    case T.MsgBeat:
      broadcastHeartbeat(raft);
      return "ok";
    case T.MsgCheckQuorum:
      checkQuorum(raft);
      return "ok";
    case T.MsgProp:
      return proposeEntries(raft, message.entries);
    case T.MsgReadIndex:
      leaderReadIndex(raft, message);
      return "ok";
    case T.MsgForgetLeader:
      return "ok";
    default:
      stepAboutMember(raft, message);
      return "ok";
  }
}

/** Steps down if no quorum responded since the last check: another leader may exist. */
function checkQuorum(raft: Raft): void {
  if (!raft.tracker.isQuorumActive()) {
    raft.logger.warn(`${raft.hexId} stepped down to follower since quorum is not active`);
    raft.becomeFollower(raft.term, NONE);
  }
  raft.tracker.markInactive(raft.id);
}

function stepAboutMember(raft: Raft, message: Message): void {
  const progress = raft.tracker.get(message.from);
  if (progress === undefined) {
    raft.logger.debug(`${raft.hexId} no progress available for ${hex(message.from)}`);
    return;
  }
  switch (message.type) {
    case T.MsgAppResp:
      onAppendResponse(raft, message, progress);
      return;
    case T.MsgHeartbeatResp:
      onHeartbeatResponse(raft, message, progress);
      return;
    case T.MsgSnapStatus:
      onSnapshotStatus(raft, message, progress);
      return;
    case T.MsgUnreachable:
      onUnreachable(raft, message, progress);
      return;
    case T.MsgTransferLeader:
      transferLeadership(raft, message, progress);
      return;
    default:
      return;
  }
}

function onAppendResponse(raft: Raft, message: Message, progress: Progress): void {
  progress.recentActive = true;
  if (message.reject) onRejection(raft, message, progress);
  // A follower cannot have more than this leader has sent.
  else if (message.index <= raft.log.lastIndex()) onAcknowledgement(raft, message, progress);
}

/**
 * Finds the next position to probe. The follower's hint skips its entries of later terms; if the
 * leader's log has a later term there, the leader skips its part as well.
 */
function onRejection(raft: Raft, message: Message, progress: Progress): void {
  const { from, index, rejectHint, logTerm } = message;
  raft.logger.debug(
    `${raft.hexId} received MsgAppResp(rejected, hint: (index ${rejectHint}, term ${logTerm})) ` +
      `from ${hex(from)} for index ${index}`,
  );
  const probe = logTerm > 0 ? raft.log.findConflictByTerm(rejectHint, logTerm).index : rejectHint;
  if (!progress.maybeDecreaseTo(index, probe)) return;
  raft.logger.debug(`${raft.hexId} decreased progress of ${hex(from)} to [${progress.describe()}]`);
  if (progress.state === "replicate") progress.becomeProbe();
  sendAppend(raft, from);
}

function onAcknowledgement(raft: Raft, message: Message, progress: Progress): void {
  const { from, index } = message;
  readOffer(raft, message, progress);
  // A probed follower may acknowledge a known position: it matches, so probing ends.
  const isProbed = progress.state === "probe" && progress.match === index;
  if (!progress.maybeUpdate(index) && !isProbed) return;
  advanceState(raft, message, progress);
  if (maybeCommit(raft)) {
    releasePostponedReads(raft);
    broadcastCommit(raft);
  } else if (from !== raft.id && progress.canBumpCommit(raft.log.committed)) {
    // The heartbeats would carry the commit index as well, only later.
    sendAppend(raft, from);
  }
  if (from === raft.id) {
    for (const id of announceStored(raft, index)) sendAppend(raft, id);
    return;
  }
  // The window has room again: send as much as fits.
  while (maybeSendAppend(raft, from, false));
  continueTransfer(raft, from, progress);
}

function advanceState(raft: Raft, { from, index }: Message, progress: Progress): void {
  if (progress.state === "probe") {
    progress.becomeReplicate();
  } else if (progress.state === "replicate") {
    progress.inflights.freeTo(index);
  } else if (progress.match + 1 >= raft.log.firstIndex()) {
    // The follower's log now connects to this one, with or without the snapshot being sent.
    raft.logger.debug(
      `${raft.hexId} recovered from needing snapshot, resumed sending replication messages to ` +
        `${hex(from)} [${progress.describe()}]`,
    );
    progress.becomeProbe();
    progress.becomeReplicate();
  }
}

function onHeartbeatResponse(raft: Raft, message: Message, progress: Progress): void {
  progress.recentActive = true;
  progress.appendPaused = false;
  const receipt = readReceipt(raft, message, progress);
  if (receipt !== undefined) {
    sendAfterReceipt(raft, message.from, receipt);
  } else if (progress.match < raft.log.lastIndex() || progress.state === "probe") {
    // A follower that answers but lacks entries may have lost an append; a probed one has to
    // acknowledge one before replication continues.
    sendAppend(raft, message.from);
  }
  if (message.context !== undefined) confirmReads(raft, message.from, message.context);
}

/** A follower that lacks nothing gets no append, since even an empty one adds to its backlog. */
function sendAfterReceipt(raft: Raft, to: bigint, { index, commit, hasGap }: AppendReceipt): void {
  if (hasGap || index < raft.log.lastIndex() || commit < raft.log.committed) sendAppend(raft, to);
  while (maybeSendAppend(raft, to, false));
}

function onSnapshotStatus(raft: Raft, message: Message, progress: Progress): void {
  if (progress.state !== "snapshot") return;
  // After a failure nothing is known to have arrived.
  if (message.reject) progress.pendingSnapshot = 0;
  progress.becomeProbe();
  raft.logger.debug(
    `${raft.hexId} snapshot ${message.reject ? "failed" : "succeeded"}, resumed sending ` +
      `replication messages to ${hex(message.from)} [${progress.describe()}]`,
  );
  // Waits for a message of the follower: an append response after success, and after failure a
  // heartbeat response, so that the next attempt is not immediate.
  progress.appendPaused = true;
}

function onUnreachable(raft: Raft, message: Message, progress: Progress): void {
  // Appends sent in advance are probably lost.
  if (progress.state === "replicate") progress.becomeProbe();
  raft.logger.debug(
    `${raft.hexId} failed to send message to ${hex(message.from)} because it is unreachable ` +
      `[${progress.describe()}]`,
  );
}
