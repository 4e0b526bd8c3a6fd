// SPDX-License-Identifier: Apache-2.0
//
// The archive of committed entries: the format of its segments, which of them continue a backup, and
// which are no longer needed. ADR 39 has the invariants.
//
// Not here: the names of the files (`member`), writing them (`server/backups`), and replaying them
// (`offline/archive`).

export {
  type Base,
  chainStart,
  continues,
  expiredSegments,
  hasNext,
  type Position,
  type Window,
  windowOf,
} from "./chains.ts";
export {
  decodeSegment,
  encodeSegment,
  fingerprintOf,
  type Segment,
  type SegmentBody,
  SegmentError,
} from "./segment.ts";
export { type TimeMark, TimeMarks } from "./time-marks.ts";
