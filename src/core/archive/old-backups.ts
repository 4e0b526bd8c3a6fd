// SPDX-License-Identifier: Apache-2.0
//
// The rules for backups and segments of earlier releases. They are never migrated, because a bucket can
// be immutable. `test/integration/releases/backups` has the files of each release.
//
//   0.1.0-3  A backup has no record, and so no timeline. It is never deleted, and may belong to any
//            timeline. The name of an unfinished one lacks the member's ID.
//   0.2.0    The timeline is the cluster ID, which a wiped or restored cluster keeps. A record has no
//            fingerprint, and may have only a revision as its position. The backups of an earlier log
//            are marked as superseded, but its segments differ only by their times.
//   0.3.0    A timeline has no record of its branch point.
//   0.8.0    Members rejected long names of users and roles: see `SegmentBody.rejectsLongNames`.

import { generationOf, type TimelineId, timelineId } from "./timeline-id.ts";

/** The timeline of a backup, from the fields of its record. */
export function recordedTimeline(
  clusterId: bigint,
  named: TimelineId | undefined,
  supersededMs: number | undefined,
): TimelineId {
  // The time of the detection tells the earlier logs of one cluster ID apart.
  if (supersededMs !== undefined) return timelineId(clusterId, 0, supersededMs);
  return named ?? clusterId.toString(16);
}

/** Assigns the segments that were written before a backup was superseded to its timeline. */
export function withSuperseded<
  S extends { readonly timeline: TimelineId; readonly unixMs: number },
>(segments: readonly S[], ofBackups: readonly TimelineId[]): readonly S[] {
  const superseded = [...new Set(ofBackups)]
    .map((timeline) => ({ timeline, parts: timeline.split(".") }))
    .filter(({ parts }) => parts[1] === "0")
    .map(({ timeline, parts: [of, , tag = ""] }) => ({
      timeline,
      of,
      ms: Number.parseInt(tag, 16),
    }))
    .sort((a, b) => a.ms - b.ms);
  return segments.map((segment) => {
    const found = superseded.find(({ of, ms }) => of === segment.timeline && segment.unixMs <= ms);
    return found === undefined ? segment : { ...segment, timeline: found.timeline };
  });
}

/**
 * Whether these backups, which were chosen for a timeline, may be of several Raft logs. Their positions
 * and the overlaps of their segments then prove nothing, and only times give an order.
 */
export function mayHaveSeveralLogs(
  timeline: TimelineId | undefined,
  backups: readonly {
    readonly timeline: TimelineId | undefined;
    readonly fingerprint?: number | undefined;
  }[],
): boolean {
  return (
    timeline === undefined ||
    backups.some((backup) => backup.timeline !== timeline) ||
    (generationOf(timeline) === 0 && backups.every(({ fingerprint }) => fingerprint === undefined))
  );
}
