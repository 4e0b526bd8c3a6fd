// SPDX-License-Identifier: Apache-2.0

/** The kind of an entry's data. */
export const EntryType = { normal: 0, confChange: 1, confChangeV2: 2 } as const;
export type EntryType = (typeof EntryType)[keyof typeof EntryType];

/** Message kinds with their numbers on the wire. The names are those of the protocol. */
export const MessageType = {
  MsgHup: 0,
  MsgBeat: 1,
  MsgProp: 2,
  MsgApp: 3,
  MsgAppResp: 4,
  MsgVote: 5,
  MsgVoteResp: 6,
  MsgSnap: 7,
  MsgHeartbeat: 8,
  MsgHeartbeatResp: 9,
  MsgUnreachable: 10,
  MsgSnapStatus: 11,
  MsgCheckQuorum: 12,
  MsgTransferLeader: 13,
  MsgTimeoutNow: 14,
  MsgReadIndex: 15,
  MsgReadIndexResp: 16,
  MsgPreVote: 17,
  MsgPreVoteResp: 18,
  MsgStorageAppend: 19,
  MsgStorageAppendResp: 20,
  MsgStorageApply: 21,
  MsgStorageApplyResp: 22,
  MsgForgetLeader: 23,
} as const;
export type MessageType = (typeof MessageType)[keyof typeof MessageType];

/** A set of message kinds, one bit each: every message is looked up in several. */
export class MessageTypeSet {
  readonly #bits: number;

  constructor(types: readonly MessageType[]) {
    this.#bits = types.reduce((bits: number, type) => bits | (1 << type), 0);
  }

  has(type: MessageType): boolean {
    return ((this.#bits >>> type) & 1) === 1;
  }
}

/** How a configuration change moves from the old voters to the new ones. */
export const ConfChangeTransition = { auto: 0, jointImplicit: 1, jointExplicit: 2 } as const;
export type ConfChangeTransition = (typeof ConfChangeTransition)[keyof typeof ConfChangeTransition];

export const ConfChangeType = { addNode: 0, removeNode: 1, updateNode: 2, addLearner: 3 } as const;
export type ConfChangeType = (typeof ConfChangeType)[keyof typeof ConfChangeType];

/** "Nobody": no leader, no vote, no sender. */
export const NONE = 0n;
/** The address of the storage work that appends to the log (asynchronous writes). */
export const APPEND_THREAD = 0xffff_ffff_ffff_ffffn;
/** The address of the work that applies committed entries (asynchronous writes). */
export const APPLY_THREAD = 0xffff_ffff_ffff_fffen;

/** One position of the log. Its bytes never change once the entry exists. */
export interface Entry {
  readonly type: EntryType;
  readonly term: number;
  /** Counts from 1; 0 only in a proposal that has no index yet. */
  readonly index: number;
  readonly data: Uint8Array;
}

/** State that must survive a restart, besides the log. */
export interface HardState {
  readonly term: number;
  /** The candidate voted for in `term`, or `NONE`. */
  readonly vote: bigint;
  readonly commit: number;
}

export const EMPTY_HARD_STATE: HardState = { term: 0, vote: NONE, commit: 0 };

export function isEmptyHardState(state: HardState): boolean {
  return state.term === 0 && state.vote === NONE && state.commit === 0;
}

/** The members of the group, joint while `votersOutgoing` is not empty. */
export interface ConfState {
  readonly voters: readonly bigint[];
  readonly learners: readonly bigint[];
  readonly votersOutgoing: readonly bigint[];
  /** Outgoing voters that become learners when the joint state is left. */
  readonly learnersNext: readonly bigint[];
  /** The leader proposes leaving the joint state by itself. */
  readonly autoLeave: boolean;
}

export const EMPTY_CONF_STATE: ConfState = {
  voters: [],
  learners: [],
  votersOutgoing: [],
  learnersNext: [],
  autoLeave: false,
};

/** A snapshot's position in the log, and the members at that position. */
export interface SnapshotMetadata {
  readonly confState: ConfState;
  /** The last entry that the snapshot contains; 0 means "no snapshot". */
  readonly index: number;
  readonly term: number;
}

export interface Snapshot {
  readonly data: Uint8Array;
  readonly metadata: SnapshotMetadata;
}

/** A change of one member, in the old form. */
export interface ConfChange {
  /** The request that made the change; raft ignores it. */
  readonly id: bigint;
  readonly type: ConfChangeType;
  readonly nodeId: bigint;
  readonly context: Uint8Array;
}

export interface ConfChangeSingle {
  readonly type: ConfChangeType;
  readonly nodeId: bigint;
}

/** Any number of changes at once; an empty list leaves the joint state. */
export interface ConfChangeV2 {
  readonly transition: ConfChangeTransition;
  readonly changes: readonly ConfChangeSingle[];
  readonly context: Uint8Array;
}

/** Messages between members, and from a member's own shell. */
export interface Message {
  readonly type: MessageType;
  readonly to: bigint;
  readonly from: bigint;
  /** 0 marks a local message, a forwarded read, and a proposal that any leader may append. */
  readonly term: number;
  /**
   * The term of the entry at `index`, or in a rejected append's response at `rejectHint`. etcdx also
   * uses it where etcd sends 0:
   * - heartbeat: the leader's report on this follower, as an index into `LEADER_REPORTS` (ADR 75);
   * - heartbeat response: the follower's wait to store entries, in milliseconds (ADR 41).
   */
  readonly logTerm: number;
  /**
   * In an append, the entry before `entries`; in its response, the last accepted or the rejected entry.
   * In a heartbeat response of etcdx, the last entry that the follower has in memory, or 0 (ADR 78).
   */
  readonly index: number;
  readonly entries: readonly Entry[];
  /** The leader's commit index. In a heartbeat response with an `index`, the follower's (ADR 78). */
  readonly commit: number;
  readonly vote: bigint;
  readonly snapshot?: Snapshot | undefined;
  /**
   * Whether a vote or an append is rejected. etcdx also uses it where etcd sends false (ADR 78):
   * - heartbeat: the leader reads this follower's receipts;
   * - heartbeat response with an `index`: the follower has rejected the last append.
   */
  readonly reject: boolean;
  /**
   * In a rejected append's response: the last index at which the logs may agree. etcdx also uses it
   * where etcd sends 0:
   * - append: the last entry that the leader has stored (ADR 74);
   * - accepted append's response: 1 if the follower commits by itself (ADR 74);
   * - read index request: 1 if the reader accepts an index that is not committed yet (ADR 74);
   * - heartbeat: the disk wait of the fastest quorum, in milliseconds (ADR 41);
   * - heartbeat response: the follower's wait for its WAL or apply, in milliseconds (ADR 41).
   */
  readonly rejectHint: number;
  /** Absent and empty are different: a heartbeat's context is echoed unchanged. */
  readonly context?: Uint8Array | undefined;
  /** Messages to step or send once the storage work of this message is done. */
  readonly responses?: readonly Message[] | undefined;
}

export const NO_ENTRIES: readonly Entry[] = [];

/** A message that is still being made. */
export type MessageDraft = { -readonly [K in keyof Message]: Message[K] };

/**
 * A message with zero values, to be filled in. All messages are made here, with their fields in one
 * order, so that they have one hidden class.
 */
export function draftMessage(type: MessageType, to: bigint): MessageDraft {
  return {
    type,
    to,
    from: NONE,
    term: 0,
    logTerm: 0,
    index: 0,
    entries: NO_ENTRIES,
    commit: 0,
    vote: NONE,
    snapshot: undefined,
    reject: false,
    rejectHint: 0,
    context: undefined,
    responses: undefined,
  };
}

/** A message with the given fields. */
export function createMessage(
  init: Partial<Message> & { readonly type: MessageType; readonly to: bigint },
): MessageDraft {
  const message = draftMessage(init.type, init.to);
  message.from = init.from ?? NONE;
  message.term = init.term ?? 0;
  message.logTerm = init.logTerm ?? 0;
  message.index = init.index ?? 0;
  message.entries = init.entries ?? NO_ENTRIES;
  message.commit = init.commit ?? 0;
  message.vote = init.vote ?? NONE;
  message.snapshot = init.snapshot;
  message.reject = init.reject ?? false;
  message.rejectHint = init.rejectHint ?? 0;
  message.context = init.context;
  message.responses = init.responses;
  return message;
}
