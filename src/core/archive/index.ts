// SPDX-License-Identifier: Apache-2.0
//
// The archive of committed entries: the format of its segments, which of them continue a backup,
// which are no longer needed, and which timeline a restore means. Also who saves a backup, and which
// backups are deleted. ADR 39, 48 and 79 have the invariants.
//
// Not here: the names of the files (`recovery/files`), writing them (`recovery/save`), and replaying them
// (`recovery/read`).

export { REVISIONS_AHEAD } from "../../base/revision-key.ts";
export {
  BackupAge,
  type BackupFile,
  type BackupMember,
  type BackupRecord,
  backupDelayMs,
  evictionOrder,
  expiredBackups,
  ownBackups,
  type RecordedBackup,
  reserveBytes,
} from "./backups.ts";
export { BucketLag, type Restorable } from "./bucket-lag.ts";
export { type BucketPlan, keepsSegment, mirrorState, planBucket } from "./bucket-plan.ts";
export {
  type Base,
  byPosition,
  chainStart,
  continues,
  expiredSegments,
  type Gap,
  gapsOf,
  hasNext,
  type Position,
  type Window,
  withWindows,
} from "./chains.ts";
export {
  conflictAmong,
  contradicts,
  endOf,
  isAhead,
  type LogEnd,
  type LogEntry,
  overlapsAmong,
  tipsOf,
} from "./evidence.ts";
export { mayHaveSeveralLogs, recordedTimeline, withSuperseded } from "./old-backups.ts";
export {
  type AuthState,
  compactionRequest,
  digestOf,
  grantRequest,
  hasAuthentication,
  isRecordedRevision,
  isRecordedTerm,
  markerRequest,
  RECORDED_TERM_MIN,
  type RecordedRequest,
  recordedData,
  recordedEnd,
  revisionRequest,
  termAfter,
} from "./recorded-log.ts";
export {
  asApplied,
  decodeSegment,
  decodeSegmentHead,
  encodeSegment,
  fingerprintOf,
  requestIdOf,
  type Segment,
  type SegmentBody,
  SegmentError,
} from "./segment.ts";
export { SegmentIndex } from "./segment-index.ts";
export { LATE_MS, type TimeMark, TimeMarks } from "./time-marks.ts";
export {
  clusterOf,
  EMPTY_GENERATION,
  generationOf,
  highestTimeline,
  isTimelineId,
  nextTimeline,
  TIMELINE_PATTERN,
  type TimelineId,
  timelineId,
} from "./timeline-id.ts";
export { type BranchPoint, CAUSES, type TimelineSpan, TimelineSpans } from "./timeline-spans.ts";
export {
  bumpAbove,
  isBumped,
  latestMeansOthers,
  prunableFromMs,
  type Target,
  timelinesFor,
} from "./timelines.ts";
