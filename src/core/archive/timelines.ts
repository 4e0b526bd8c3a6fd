// SPDX-License-Identifier: Apache-2.0
//
// Which timeline a restore means, judged by the names of the files and the recorded origins.

import { EMPTY_GENERATION, generationOf, nextTimeline, type TimelineId } from "./timeline-id.ts";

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

export const CAUSES = ["bootstrapped", "restored", "forced", "forked"] as const;

/** How a timeline began, as recorded at that moment. */
export interface Origin {
  readonly cause: (typeof CAUSES)[number];
  /** Undefined for a bootstrap, and for a snapshot that does not name its timeline. */
  readonly parent: TimelineId | undefined;
  /** The state that it took over, before any bump. For a fork, the state when that was noticed. */
  readonly index: number;
  readonly revision: number;
  readonly unixMs: number;
}

/** What the files show of one timeline. */
export interface TimelineSpan {
  readonly timeline: TimelineId;
  readonly firstMs: number;
  readonly lastMs: number;
  readonly lastIndex: number;
  /** The latest time of the files that end at `lastIndex`. */
  readonly endMs: number;
  /** Undefined if an earlier release began it, or the files were copied without their records. */
  readonly origin: Origin | undefined;
  /** The lowest and the highest revision are 0 if no file has a revision. */
  readonly lowestRevision: number;
  readonly highestRevision: number;
}

/** A backup or a segment. */
interface TimelineFile {
  readonly timeline: TimelineId;
  readonly unixMs: number;
  readonly index: number;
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
export function timelineSpans(
  files: readonly TimelineFile[],
  origins: ReadonlyMap<TimelineId, Origin> = new Map(),
): TimelineSpan[] {
  const spans = new Map<TimelineId, TimelineSpan>();
  for (const { timeline, unixMs, index, revision } of files) {
    const known = spans.get(timeline);
    const lowest = known?.lowestRevision || revision;
    const origin = origins.get(timeline);
    const isLast = known === undefined || (index - known.lastIndex || unixMs - known.endMs) > 0;
    spans.set(timeline, {
      timeline,
      origin,
      lastIndex: isLast ? index : known.lastIndex,
      endMs: isLast ? unixMs : known.endMs,
      firstMs: Math.min(known?.firstMs ?? origin?.unixMs ?? unixMs, unixMs),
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
  const isReplaced = (old: TimelineSpan, oldAt: number): boolean =>
    begun.some((next, at) => {
      // A fork means that the log of the old timeline went on elsewhere.
      if (next === old || next.timeline === nextTimeline(old.timeline)) return false;
      if (isLatest && next.highestRevision < old.highestRevision) return false;
      if (next.origin !== undefined && continuesEnd(next.origin, old)) return true;
      const mayUseTimes =
        next.origin === undefined || (!isLatest && next.origin.cause !== "forked");
      return mayUseTimes && at > oldAt && followsInTime(next, old);
    });
  const remaining = begun.filter((span, at) => !isReplaced(span, at));
  return remaining.length > 0 ? remaining : begun;
}

/**
 * Whether a timeline began with the last state of another, so that choosing it loses nothing. An idle
 * cluster shows only by the time of a later backup that it still runs; a wrong clock can hide no write.
 */
function continuesEnd({ cause, parent, index, revision, unixMs }: Origin, old: TimelineSpan) {
  if (cause === "forked" || old.endMs > unixMs) return false;
  if (parent === old.timeline) return old.lastIndex <= index || old.highestRevision <= revision;
  const hasSameState = parent === undefined && old.highestRevision === revision;
  return hasSameState || isUnused(old);
}

/** The files do not show where a timeline began: retention deletes the first ones. Only a bump does. */
function had({ lowestRevision, highestRevision }: TimelineSpan, revision: number): boolean {
  const first = lowestRevision - (lowestRevision % REVISIONS_AHEAD);
  return first <= revision && revision <= highestRevision;
}

/** For a target time, and for timelines without a recorded origin. */
function followsInTime(next: TimelineSpan, old: TimelineSpan): boolean {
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
