// SPDX-License-Identifier: Apache-2.0

/**
 * Places where a build for tests can be stopped or slowed down: etcd's names where this server has the
 * same place, and with an `x` those that only it has.
 */
export const FAILPOINTS = [
  // Between a turn of raft, the log and the other members.
  "raftBeforeLeaderSend",
  "raftBeforeFollowerSend",
  "raftBeforeSave",
  "walBeforeSync",
  "walAfterSync",
  "raftAfterSave",
  // A whole state takes the place of the store.
  "raftBeforeSaveSnap",
  "raftAfterSaveSnap",
  "raftBeforeApplySnap",
  "applyBeforeOpenSnapshot",
  "applyAfterOpenSnapshot",
  "raftAfterApplySnap",
  "raftAfterWALRelease",
  // An entry is executed.
  "beforeApplyOneEntryNormal",
  "beforeApplyOneConfChange",
  "beforeWritebackBuf",
  "afterWritebackBuf",
  // The store is written.
  "commitBeforePreCommitHook",
  "commitAfterPreCommitHook",
  "beforeStartDBTxn",
  "afterStartDBTxn",
  "beforeCommit",
  "afterCommit",
  "xIndexBetweenTxns",
  "xBeforeChecksums",
  // Compaction and defragmentation.
  "compactBeforeCommitScheduledCompact",
  "compactAfterCommitScheduledCompact",
  "compactBeforeCommitBatch",
  "compactAfterCommitBatch",
  "compactBeforeSetFinishedCompact",
  "compactAfterSetFinishedCompact",
  "defragBeforeCopy",
  "defragBeforeRename",
  "xDefragBetweenRenames",
  // The member records a snapshot of its own.
  "xSnapBeforeFile",
  "xSnapAfterFile",
  "xSnapAfterRecord",
  // Between the clients' threads and the member's: records are written and not told, read and not freed.
  "xRingBeforePublish",
  "xRingBeforeRelease",
  // A sleep holds only the stream.
  "beforeSendWatchResponse",
] as const;

export type Failpoint = (typeof FAILPOINTS)[number];
