// SPDX-License-Identifier: Apache-2.0

/** Proposals that wait for raft; further ones are refused with "too many requests". */
export const PENDING_PROPOSALS_MAX = 100_000;
/** Bytes of the waiting proposals; above it further ones are refused the same way. */
export const PENDING_PROPOSAL_BYTES_MAX = 256 * 1024 * 1024;
/** Linearizable reads that wait for a read index; further ones are refused the same way. */
export const PENDING_READS_MAX = 100_000;
/** Appends that wait for the WAL; a follower drops further ones, and the leader sends them again. */
export const PENDING_APPENDS_MAX = 10_000;
/**
 * With early apply, the appends that wait for the WAL may take this share of `logBytesMax`, in place of
 * `PENDING_APPENDS_MAX`. From there on, the member behaves as without early apply.
 */
export const WAL_BACKLOG_LOG_SHARE = 1 / 4;
/**
 * They may take at most this share of the quota. Compactions wait for the WAL, so the store only grows
 * meanwhile, and at the quota the writes of the member's clients would wait.
 */
export const WAL_BACKLOG_QUOTA_SHARE = 1 / 8;
/**
 * With early apply, one write to the WAL ends with the append that reaches this size, because the write
 * copies its entries. It is what a leader sends without an acknowledgement, so a slow disk loses no throughput.
 */
export const WAL_BATCH_BYTES = 8 * 1024 * 1024;
/** How many committed entries may be unapplied before proposals are refused (etcd's value). */
export const APPLY_GAP_MAX = 5000;
/**
 * The limit of unapplied entries for requests that reduce the load, if the member prefers them (etcd's
 * value).
 */
export const PRIORITY_APPLY_GAP_MAX = 10_000;
/** A read index without an answer is requested again after this time (etcd's value). */
export const READ_INDEX_RETRY_MS = 500;
/**
 * Pairs of cause and sender whose first refused message is reported; beyond it only new causes are.
 */
export const REFUSED_SENDERS_MAX = 256;
/** Messages in a row that prove that this member has lost entries, or that its leader has. */
export const EVIDENCE_MESSAGES = 3;
/**
 * Bytes of applied entries kept in memory for members that were away briefly, unless a number of
 * entries is configured. Members that need older ones get a copy of the whole state.
 */
export const CATCHUP_BYTES_MAX = 64 * 1024 * 1024;
/** Bytes of applied entries that stay in memory although every member has them. */
export const SPARE_LOG_BYTES = 2 * 1024 * 1024;
/**
 * Larger entries than usual are dropped sooner, so that no more bytes than this are kept; a member
 * alone keeps `CATCHUP_BYTES_MAX`.
 */
export const MEMORY_LOG_BYTES_MAX = 256 * 1024 * 1024;
/**
 * The most bytes of entries in memory while a snapshot is being sent to a member, and for a while
 * after: the member needs the entries after that snapshot, or it would be sent another one.
 */
export const HELD_LOG_BYTES_MAX = 512 * 1024 * 1024;
/** How long the log is kept for the receiver of a state after it has arrived (etcd's value). */
export const HELD_LOG_MS = 30_000;
/** Applied entries between two compactions of the raft log in memory (etcd's value). */
export const MEMORY_LOG_COMPACTION_STEP = 100;
/** Time for applying entries in one event-loop iteration; the step that exceeds it is the last. */
export const APPLY_SLICE_MS = 5;

/** The limits above that depend on the member's memory. */
export interface LogMemory {
  readonly proposalBytesMax: number;
  readonly logBytesMax: number;
  readonly heldLogBytesMax: number;
}

export const DEFAULT_LOG_MEMORY: LogMemory = {
  proposalBytesMax: PENDING_PROPOSAL_BYTES_MAX,
  logBytesMax: MEMORY_LOG_BYTES_MAX,
  heldLogBytesMax: HELD_LOG_BYTES_MAX,
};
