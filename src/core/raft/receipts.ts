// SPDX-License-Identifier: Apache-2.0
//
// Keeps entries flowing to a follower whose acknowledgements wait for its disk (ADR 78).
//
// A leader stops sending when its window is full, and a new leader after its first probe. So a follower
// with unstored appends reports what it has in memory, in fields that Raft and etcd do not use:
//
//   heartbeat   `reject`: the leader reads this follower's receipts
//   response    `index`, `commit` and `reject`: an `AppendReceipt`; none if `index` is 0
//
// A receipt promises nothing, and the next one may be lower, after a restart. It only decides what
// the leader sends next, and never changes `match`.

import { invariant } from "../../base/invariant.ts";
import type { Raft } from "./raft.ts";
import type { Progress } from "./tracker/progress.ts";
import { draftMessage, type Message, type MessageDraft, MessageType as T } from "./types.ts";

export interface AppendReceipt {
  /** Up to this entry, the follower's log in memory equals the leader's. */
  readonly index: number;
  /** The follower's commit index. */
  readonly commit: number;
  /** Whether the follower has rejected the last append. The rejection itself waits for its disk. */
  readonly hasGap: boolean;
}

function encodeReceipt(response: MessageDraft, { index, commit, hasGap }: AppendReceipt): void {
  response.index = index;
  response.commit = commit;
  response.reject = hasGap;
}

export function decodeReceipt({ index, commit, reject }: Message): AppendReceipt | undefined {
  return index === 0 ? undefined : { index, commit, hasGap: reject };
}

/** Whether this member gets and applies entries however long its storage takes. */
export function runsAhead(raft: Raft): boolean {
  const getsEntries = raft.role === "leader" || raft.leaderReadsReceipts;
  return raft.backlog !== "full" && getsEntries && !raft.log.hasPendingSnapshot();
}

function receiptOf(raft: Raft): AppendReceipt | undefined {
  if (raft.backlog === "none" || !runsAhead(raft)) return undefined;
  const commit = raft.log.committed;
  const index = Math.max(raft.acceptedIndex, commit);
  invariant(index <= raft.log.lastIndex(), "a receipt covers only entries of the log");
  return { index, commit, hasGap: raft.lastAppend === "rejected" };
}

/** The follower responds to a heartbeat. */
export function addReceipt(raft: Raft, heartbeat: Message, response: MessageDraft): void {
  raft.leaderReadsReceipts = heartbeat.reject;
  const receipt = receiptOf(raft);
  if (receipt !== undefined) encodeReceipt(response, receipt);
}

/**
 * The follower has accepted an append that ends at `last`, or has rejected one. If that begins or ends
 * the leader's probing, the receipt does not wait for the next heartbeat.
 */
export function recordAppend(raft: Raft, last: number | undefined): void {
  const outcome = last === undefined ? "rejected" : "accepted";
  if (last !== undefined && last > raft.acceptedIndex) raft.acceptedIndex = last;
  if (outcome === raft.lastAppend) return;
  raft.lastAppend = outcome;
  const receipt = receiptOf(raft);
  if (receipt === undefined) return;
  // Without a context, this response confirms no read.
  const response = draftMessage(T.MsgHeartbeatResp, raft.lead);
  encodeReceipt(response, receipt);
  raft.send(response);
}

/**
 * Raft ignores a whole append that begins below the commit index, and reports that only after the next
 * sync. A leader that continues from an older receipt sends such appends, so their beginning is cut off.
 */
export function withoutCommitted(raft: Raft, append: Message): Message {
  const count = raft.log.committed - append.index;
  const last = raft.config.earlyApply && count > 0 ? append.entries[count - 1] : undefined;
  if (last === undefined) return append;
  return { ...append, index: last.index, logTerm: last.term, entries: append.entries.slice(count) };
}

/** The leader sends a heartbeat. A follower that needs a snapshot cannot continue without its disk. */
export function requestReceipt(raft: Raft, heartbeat: MessageDraft, progress: Progress): void {
  if (!raft.config.earlyApply) return;
  const { state, next, isReceiptCompacted } = progress;
  heartbeat.reject = state !== "snapshot" && next >= raft.log.firstIndex() && !isReceiptCompacted;
}

/** The leader reads a heartbeat's response. Returns its receipt, if replication continues from there. */
export function readReceipt(
  raft: Raft,
  response: Message,
  progress: Progress,
): AppendReceipt | undefined {
  if (!raft.config.earlyApply) return undefined;
  progress.received = 0;
  progress.isReceiptCompacted = false;
  const receipt = progress.state === "snapshot" ? undefined : decodeReceipt(response);
  if (receipt === undefined || receipt.index > raft.log.lastIndex()) return undefined;
  const { index, hasGap } = receipt;
  const movesNext = hasGap || progress.state === "probe" || index >= progress.next;
  // The logs may be equal beyond the receipt, so it is no reason for a snapshot.
  progress.isReceiptCompacted =
    movesNext && Math.max(index, progress.match) + 1 < raft.log.firstIndex();
  if (progress.isReceiptCompacted) return undefined;
  progress.received = index;
  if (hasGap) progress.becomeProbe();
  else if (movesNext) progress.becomeReplicate();
  else progress.inflights.freeTo(index);
  invariant(progress.next > progress.match, "replication continues after the acknowledged entries");
  return receipt;
}
