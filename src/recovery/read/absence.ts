// SPDX-License-Identifier: Apache-2.0
//
// A member that was stopped, paused or cut off gives the entries of that period the time of its return.
// For example, it stops at revision 10 at 12:00, and catches up to revision 50 at 12:10. A replay to 12:05
// ends at revision 10, although the cluster had any revision from 10 to 50 then.

import type { Disk } from "../../base/contracts/disk.ts";
import { hasNext, type Position } from "../../core/archive/index.ts";
import type { SegmentFile } from "../files/index.ts";
import type { ArchiveSource } from "./choose-timeline.ts";
import { SegmentCache } from "./segment-cache.ts";

/** The highest revision that the cluster can have had at the target, after a replay has reached `at`. */
export async function latestRevisionAt(disk: Disk, source: ArchiveSource, at: Position) {
  const { catalog, target, identities } = source;
  if (target.kind !== "time") return at.revision;
  const later = [...catalog.segments, ...catalog.snapshots].filter(
    ({ timeline, lastIndex }) => timeline === catalog.timeline && lastIndex > at.index,
  );
  const ends = later.map(({ lastIndex: index, revision }) => ({ index, revision }));
  const known = [...catalog.bases, ...ends].filter(({ revision }) => revision > 0);
  known.sort((a, b) => a.index - b.index);
  const bounds: number[] = [];
  for (const files of Map.groupBy(later, ({ memberId }) => memberId).values()) {
    if (!files.some((file) => hasNext(at.index, file))) continue;
    const end = await endOfAbsence(
      new SegmentCache(disk, files, identities),
      files,
      at,
      target.unixMs,
    );
    const next = end.isOpen ? known.find(({ index }) => index > end.index) : undefined;
    bounds.push((next ?? end).revision);
    // One member that was up to date is enough.
    if (bounds.at(-1) === at.revision) break;
  }
  return bounds.length === 0 ? at.revision : Math.min(...bounds);
}

/** Follows one member's marks while their entries can be from before a time. `isOpen`: they end first. */
async function endOfAbsence(
  cache: SegmentCache,
  files: readonly SegmentFile[],
  at: Position,
  unixMs: number,
) {
  let { index, revision } = at;
  for (const file of files) {
    const body = hasNext(index, file) && (await cache.readOptional(file));
    if (typeof body !== "object") continue;
    for (const mark of body.marks.filter((each) => each.index > index)) {
      if ((mark.earliestMs ?? Infinity) > unixMs) return { index, revision, isOpen: false };
      revision = mark.revision;
    }
    index = file.lastIndex;
    cache.dropBefore(index);
  }
  return { index, revision, isOpen: true };
}
