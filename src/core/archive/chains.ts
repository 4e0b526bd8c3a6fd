// SPDX-License-Identifier: Apache-2.0
//
// A chain is a backup and the segments that continue it without a gap. Only file names are used here.

import type { Segment } from "./segment.ts";
import type { TimelineId } from "./timeline-id.ts";

/** The state after an entry. */
export interface Position {
  readonly index: number;
  readonly revision: number;
}

/** A backup as the start of a chain. */
export interface Base extends Position {
  /** Undefined for a backup without a record that no segments continue. */
  readonly timeline: TimelineId | undefined;
  readonly unixMs: number;
}

/** The end of what a backup and the archive can restore. */
export interface Window extends Position {
  readonly unixMs: number;
}

/** Whether a segment has the entry after this index. */
export function hasNext(index: number, { firstIndex, lastIndex }: Segment): boolean {
  return firstIndex <= index + 1 && lastIndex > index;
}

/** Whether a segment has the entry after this position, and can be of the same timeline. */
export function continues(position: Position, segment: Segment): boolean {
  return hasNext(position.index, segment) && canReachEnd(position, segment);
}

/** An entry adds at most one revision. */
function canReachEnd({ index, revision }: Position, segment: Segment): boolean {
  const added = segment.revision - revision;
  return segment.revision === 0 || (added >= 0 && added <= segment.lastIndex - index);
}

/** `segments` are ordered by their first index. */
export function windowOf(base: Base, segments: readonly Segment[]): Window {
  let end: Window = { index: base.index, revision: base.revision, unixMs: base.unixMs };
  let reached = base.index;
  for (const segment of segments) {
    if (segment.firstIndex > reached + 1) break;
    const { lastIndex: index, revision, unixMs } = segment;
    if (segment.timeline !== base.timeline || index <= reached) continue;
    if (!canReachEnd(end, segment)) continue;
    reached = index;
    if (revision !== 0) end = { index, revision, unixMs };
  }
  return end;
}

/** Revisions between two chains, which cannot be restored. The backup that follows is from `unixMs`. */
export interface Gap {
  readonly firstRevision: number;
  readonly lastRevision: number;
  readonly unixMs: number;
}

/**
 * The gaps of one timeline, oldest first. Before the first segment and after the last, the archive
 * was not enabled, was moved away or is still to be written, which is no gap.
 */
export function gapsOf(bases: readonly Base[], segments: readonly Segment[]): Gap[] {
  const [first = Infinity, last = 0] = [segments[0]?.firstIndex, segments.at(-1)?.firstIndex];
  const gaps: Gap[] = [];
  let end: Window | undefined;
  for (const base of bases.toSorted(byPosition)) {
    const { index, revision, unixMs } = base;
    if (end && index <= end.index) continue;
    const isInside = end && first <= end.index + 1 && end.index + 1 < last;
    if (end && isInside && revision > end.revision + 1)
      gaps.push({ firstRevision: end.revision + 1, lastRevision: revision - 1, unixMs });
    end = windowOf(base, segments);
  }
  return gaps;
}

/** The first entry of the unbroken run of `segments`, ordered as above, that includes `last`. */
export function chainStart(last: Segment, segments: readonly Segment[]): number {
  return segments.reduceRight(
    (start, { firstIndex, lastIndex }) =>
      lastIndex + 1 >= start ? Math.min(start, firstIndex) : start,
    last.firstIndex,
  );
}

/** The segments of a timeline that none of its kept backups needs; none if it has no backups. */
export function expiredSegments<S extends Segment>(
  segments: readonly S[],
  kept: readonly Pick<Base, "index">[],
): S[] {
  const firstIndex = kept.reduce((first, { index }) => Math.min(first, index), Infinity);
  return kept.length === 0 ? [] : segments.filter(({ lastIndex }) => lastIndex < firstIndex);
}

/** The order of one timeline's backups. Time only separates backups of the same state. */
export function byPosition(a: Pick<Base, "index" | "unixMs">, b: typeof a): number {
  return a.index - b.index || a.unixMs - b.unixMs;
}
