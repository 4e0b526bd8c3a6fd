// SPDX-License-Identifier: Apache-2.0

import type { ApplyResult, MemberChange, Request, StoredEvent } from "../apply/index.ts";
import type { ConfState, Entry, HardState, Message, Snapshot } from "../raft/index.ts";
import type { MessageRefusal } from "./peer-messages.ts";
import type { Proposal } from "./proposals.ts";

/**
 * Write these to the log. Pass `responses` to `Replica.persisted` once they are durable, or at once
 * without `mustSync`. Appends must run in the given order.
 */
export interface AppendEffect {
  readonly kind: "append";
  /**
   * A snapshot from the leader, to be recorded before the rest. Its state came with the message and
   * is already durable. After the log has the record, replace the backend's state by it, then call
   * `Replica.restored` and `persisted`.
   */
  readonly snapshot: Snapshot | undefined;
  readonly hardState: HardState | undefined;
  readonly entries: readonly Entry[];
  readonly mustSync: boolean;
  readonly responses: readonly Message[];
}

/** Send these to other members; some may be lost. This may run in parallel with an append. */
export interface SendEffect {
  readonly kind: "send";
  readonly messages: readonly Message[];
}

/**
 * Send the state to a member that is too far behind for the log. The shell copies the tables at one
 * moment, sets the message's snapshot to that moment's `snapshotPosition`, and reports the outcome
 * with `Replica.reportSnapshot`.
 */
export interface SendSnapshotEffect {
  readonly kind: "sendSnapshot";
  readonly message: Message;
}

/**
 * A change of the members is active: add, remove or move peers. A member that was removed itself
 * stops, after some time to tell the others.
 */
export interface MembersEffect {
  readonly kind: "members";
  /** Undefined if it was refused. */
  readonly change: MemberChange | undefined;
  /** The entry that made it. */
  readonly index: number;
  readonly confState: ConfState;
}

/** Events for watchers. They come before the answers to the requests that caused them. */
export interface EventsEffect {
  readonly kind: "events";
  /** In order of their revisions. */
  readonly events: readonly StoredEvent[];
}

/**
 * The first events of an entry that is still being applied. The next `EventsEffect` completes their
 * revision, unless a snapshot is installed first. Watchers must not receive them before that.
 */
export interface EarlyEventsEffect {
  readonly kind: "earlyEvents";
  readonly events: readonly StoredEvent[];
}

/**
 * Why a proposal or a read has no result. `leaderFailed`: a timeout of a proposal that was made
 * shortly before an election.
 */
export type Unserved = "timeout" | "leaderFailed" | "stopped" | "dropped";

export interface Answer<P extends Proposal> {
  readonly proposal: P;
  readonly outcome: ApplyResult | { readonly kind: "unserved"; readonly reason: Unserved };
}

/** Results of this member's own proposals, in log order. */
export interface AnswerEffect<P extends Proposal> {
  readonly kind: "answer";
  readonly answers: readonly Answer<P>[];
}

/** Linearizable reads that may be served from the current state. */
export interface ReadEffect<R> {
  readonly kind: "read";
  readonly reads: readonly R[];
}

/** Reads that were not confirmed in time, or before the member stopped. */
export interface UnreadEffect<R> {
  readonly kind: "unread";
  readonly reads: readonly R[];
  readonly reason: Unserved;
}

/** Applying this request took longer than the warning threshold. */
export interface SlowApplyEffect {
  readonly kind: "slowApply";
  readonly request: Request;
  /** Its entry, which also has its ID. */
  readonly data: Uint8Array;
  readonly tookMs: number;
}

/**
 * A request was applied that this member's own store has no room for: propose an alarm, to prevent
 * further ones.
 */
export interface OverQuotaEffect {
  readonly kind: "overQuota";
}

/**
 * A message of another member was refused, for the first time for this reason from this sender:
 * only log it.
 */
export interface RefusedMessageEffect {
  readonly kind: "refusedMessage";
  readonly refusal: MessageRefusal;
  readonly message: Message;
}

/**
 * This member has lost entries that it had acknowledged. Stop it for good: its vote could elect a
 * leader without them.
 */
export interface LostEntriesEffect {
  readonly kind: "lostEntries";
  readonly lastIndex: number;
  /** The last entry that the leader knows to have been here. */
  readonly acknowledgedIndex: number;
}

/** The leader lacks entries that this member has committed. Stop it for good: it may have their only copy. */
export interface OtherLogEffect {
  readonly kind: "otherLog";
  readonly leader: bigint;
  /** The two logs differ at this entry. */
  readonly index: number;
}

/** This leader is stalled, and has begun to transfer its leadership: only log it. */
export interface StalledTransferEffect {
  readonly kind: "stalledTransfer";
  readonly to: bigint;
  readonly waitsFor: "disk" | "cpu";
}

/** Writes that were lost with the leader of an earlier term were proposed again: only log it. */
export interface RepeatedWritesEffect {
  readonly kind: "repeatedWrites";
  readonly count: number;
}

/**
 * The work for the shell, in order. The order is a contract: an append comes before the events and
 * answers of later entries, and never after anything that depends on it.
 */
export type Effect<P extends Proposal, R> =
  | AppendEffect
  | SendEffect
  | SendSnapshotEffect
  | MembersEffect
  | EventsEffect
  | EarlyEventsEffect
  | AnswerEffect<P>
  | ReadEffect<R>
  | UnreadEffect<R>
  | SlowApplyEffect
  | OverQuotaEffect
  | RefusedMessageEffect
  | StalledTransferEffect
  | RepeatedWritesEffect
  | LostEntriesEffect
  | OtherLogEffect;
