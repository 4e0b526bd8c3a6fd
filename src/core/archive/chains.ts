// SPDX-License-Identifier: Apache-2.0
//
// A chain is a backup and the segments that continue it without a gap. Only file names are used here.

import type { Segment } from "./segment.ts";
import { SegmentIndex } from "./segment-index.ts";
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

/**
 * The backups with their windows. `segments` are ordered by their first index. The chains are followed
 * from the last backup to the first, each only until it joins a later one, so the work is linear.
 */
export function withWindows<B extends Base>(
  bases: readonly B[],
  segments: readonly Segment[],
): (B & { readonly window: Window })[] {
  const found = bases.map((base) => {
    const { index, revision, unixMs } = base;
    return { ...base, window: { index, revision, unixMs } };
  });
  const byTimeline = Map.groupBy(segments, ({ timeline }): Base["timeline"] => timeline);
  for (const [timeline, own] of Map.groupBy(found, (base) => base.timeline)) {
    const index = new SegmentIndex(byTimeline.get(timeline) ?? []);
    const ends = new Map<Segment, Window>();
    for (const base of own.sort(byPosition).reverse())
      base.window = followChain(base.window, index, ends);
  }
  return found;
}

/** @param ends of the chains so far, by their first segment that has a revision; this chain is added */
function followChain(
  start: Window,
  segments: SegmentIndex<Segment>,
  ends: Map<Segment, Window>,
): Window {
  let [end, reached] = [start, start.index];
  let first: Segment | undefined;
  for (const segment of segments.overlapping(start.index + 1, Infinity)) {
    if (segment.firstIndex > reached + 1) break;
    const { lastIndex: index, revision, unixMs } = segment;
    if (index <= reached || !canReachEnd(end, segment)) continue;
    reached = index;
    if (revision === 0) continue;
    first ??= segment;
    const known = ends.get(segment);
    end = known ?? { index, revision, unixMs };
    if (known !== undefined) break;
  }
  if (first !== undefined) ends.set(first, end);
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
  for (const base of withWindows(bases, segments).sort(byPosition)) {
    const { index, revision, unixMs } = base;
    if (end && index <= end.index) continue;
    const isInside = end && first <= end.index + 1 && end.index + 1 < last;
    if (end && isInside && revision > end.revision + 1)
      gaps.push({ firstRevision: end.revision + 1, lastRevision: revision - 1, unixMs });
    end = base.window;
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
