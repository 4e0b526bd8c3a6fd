// SPDX-License-Identifier: Apache-2.0
/**
 * What a member does in the background: it expires leases, compacts, deletes surplus
 * files, compares its data with that of other members, and keeps versions up to date.
 *
 * Invariants:
 * - A job has its own timer, which `stop` cancels. A failure is logged, and the next round repeats
 *   it.
 * - What concerns the cluster is decided by the leader alone, and goes through the log.
 *
 * Not here: the rules for the decisions (`core/lease`, `core/membership`, `core/backend`), and
 * the work on this member's own disk that follows from entries (`server/replica`).
 */

export { advanceElectionTicks } from "./advance-election-ticks.ts";
export { AppendMonitor } from "./append-monitor.ts";
export { AutoCompaction } from "./auto-compaction.ts";
export { ClusterVersionMonitor } from "./cluster-version.ts";
export { compactionSchedule } from "./compaction-schedule.ts";
export { type ComparedPeer, Comparison, type Finding } from "./comparison.ts";
export { isContradicted, WHOLE_CLUSTER } from "./differing-members.ts";
export { FilePurge, type LimitedFiles } from "./file-purge.ts";
export { FileWatch } from "./file-watch.ts";
export { largestFolders } from "./largest-folders.ts";
export { LeaderMonitor } from "./leader-monitor.ts";
export { LearnerPromoter } from "./learner-promoter.ts";
export { LeaseExpiry } from "./lease-expiry.ts";
export { MainThreadLoad } from "./main-thread-load.ts";
export { type Load, MemoryRelease } from "./memory-release.ts";
export { PrefixCounter } from "./prefix-counter.ts";
export { disarmRemovedMembers } from "./removed-member-alarms.ts";
export { Scrubber } from "./scrubber.ts";
export { SpaceWatch } from "./space-watch.ts";
export { StorageVersionMonitor } from "./storage-version.ts";
export { StoreRepair } from "./store-repair.ts";
export { UpToDateCheck } from "./up-to-date-check.ts";
export { scrubWalPeriodically } from "./wal-scrub.ts";
