// SPDX-License-Identifier: Apache-2.0
//
// Which timeline a restore means, judged by the names of the files.

import { EMPTY_GENERATION, generationOf, type TimelineId } from "./timeline-id.ts";

/** More than a cluster writes between a backup and its end. */
export const REVISIONS_AHEAD = 1_000_000_000;
/** A cluster that began empty and has outlived another one by this long was no accident. */
const ACCEPTED_AFTER_MS = 24 * 3_600_000;

/** The point to which an archive is replayed. */
export type Target =
  /** The state right after the entry that created this revision. */
  | { readonly kind: "revision"; readonly revision: number }
  | { readonly kind: "time"; readonly unixMs: number }
  | { readonly kind: "latest" };

/** What the files show of one timeline. */
export interface TimelineSpan {
  readonly timeline: TimelineId;
  readonly firstMs: number;
  readonly lastMs: number;
  /** Both are 0 if no file has a revision. */
  readonly lowestRevision: number;
  readonly highestRevision: number;
}

/** A backup or a segment. */
interface TimelineFile {
  readonly timeline: TimelineId;
  readonly unixMs: number;
  /** 0 if unknown. */
  readonly revision: number;
}

/** The names of backups have whole seconds, so a backup may seem older than an earlier segment. */
function secondOf(unixMs: number): number {
  return Math.floor(unixMs / 1000);
}

function isUnused({ highestRevision }: TimelineSpan): boolean {
  return highestRevision === 1;
}

/** In the order in which they began. Within a second an unused one is first, so that it is replaced. */
export function timelineSpans(files: readonly TimelineFile[]): TimelineSpan[] {
  const spans = new Map<TimelineId, TimelineSpan>();
  for (const { timeline, unixMs, revision } of files) {
    const known = spans.get(timeline);
    const lowest = known?.lowestRevision || revision;
    spans.set(timeline, {
      timeline,
      firstMs: Math.min(known?.firstMs ?? unixMs, unixMs),
      lastMs: Math.max(known?.lastMs ?? unixMs, unixMs),
      lowestRevision: Math.min(lowest, revision || lowest),
      highestRevision: Math.max(known?.highestRevision ?? 0, revision),
    });
  }
  return [...spans.values()].sort(
    (a, b) =>
      secondOf(a.firstMs) - secondOf(b.firstMs) ||
      Number(isUnused(b)) - Number(isUnused(a)) ||
      a.firstMs - b.firstMs,
  );
}

/** The timelines that a target could mean. A restore needs exactly one. */
export function timelinesFor(spans: readonly TimelineSpan[], target: Target): TimelineSpan[] {
  if (target.kind === "revision") return spans.filter((span) => had(span, target.revision));
  const isLatest = target.kind === "latest";
  const begun = spans.filter(({ firstMs }) => isLatest || firstMs <= target.unixMs);
  const isReplaced = (old: TimelineSpan, at: number): boolean =>
    begun
      .slice(at + 1)
      .some(
        (next) => replaces(next, old) && (!isLatest || next.highestRevision >= old.highestRevision),
      );
  return begun.filter((span, at) => !isReplaced(span, at));
}

/** The files do not show where a timeline began: retention deletes the first ones. Only a bump does. */
function had({ lowestRevision, highestRevision }: TimelineSpan, revision: number): boolean {
  const first = lowestRevision - (lowestRevision % REVISIONS_AHEAD);
  return first <= revision && revision <= highestRevision;
}

function replaces(next: TimelineSpan, old: TimelineSpan): boolean {
  const hasEnded = secondOf(old.lastMs) <= secondOf(next.firstMs);
  const generation = generationOf(next.timeline);
  const beganWithState =
    generation === 0 ? next.lowestRevision > REVISIONS_AHEAD : generation > EMPTY_GENERATION;
  const hasOutlived = next.lastMs - old.lastMs > ACCEPTED_AFTER_MS;
  return hasEnded && (beganWithState || isUnused(old) || hasOutlived);
}

/**
 * The bump that takes a revision well above the highest one that clients may have seen. It is a
 * multiple of the default, so that members which see slightly different files compute the same.
 */
export function bumpAbove(revision: number, highestRevision: number): number {
  const steps = Math.round(Math.max(highestRevision - revision, 0) / REVISIONS_AHEAD);
  return (steps + 1) * REVISIONS_AHEAD;
}
