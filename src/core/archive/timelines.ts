// SPDX-License-Identifier: Apache-2.0
//
// Which timeline a restore means, judged by the names of the files and the recorded branch points.
//
// A directory or bucket can hold the files of several clusters: production, what it was before a restore,
// a trial that was restored from it, or a copy of its disk. No file says which of them had the clients.
// A refusal costs the operator one flag and a wrong choice costs data, so a timeline is left out only if
// another has *replaced* it, and a restore fails if several remain.
//
// A timeline replaces another if it began where that one ended (`succeeds`), or if it has gone on saving
// backups after that one stopped (`hasCarriedOn`). A forgotten trial or copy also outlives production,
// so carrying on does not count for a timeline that may be one (`mayBeTrialOrCopy`).
//
// For example, a trial is restored at 10:00, and production saves a backup at 11:00. If the trial stops,
// production replaces it three intervals later. If production stops, both remain, however long the trial
// runs. ADR 48 has the reasons and the limits.

import { CLOCK_REVISION_MIN, REVISIONS_AHEAD } from "../../base/revision-key.ts";
import {
  clusterOf,
  EMPTY_GENERATION,
  generationOf,
  isForkOf,
  type TimelineId,
} from "./timeline-id.ts";
import { type BranchPoint, isUnused, secondOf, type TimelineSpan } from "./timeline-spans.ts";

/** A cluster that began empty and has outlived another one by this long was no accident. */
const ACCEPTED_AFTER_MS = 24 * 3_600_000;
/** The default of `--backup-interval`, for a timeline whose files do not show its own. */
const DEFAULT_INTERVAL_MS = 3_600_000;
/** A timeline has stopped once it has saved nothing for this many of its intervals. */
const STOPPED_INTERVALS = 2;
/** A timeline has carried on once it has run alone for this many of its intervals. */
const CARRIED_ON_INTERVALS = 3;

/** The point to which an archive is replayed. */
export type Target =
  /** The state right after the entry that created this revision. */
  | { readonly kind: "revision"; readonly revision: number }
  | { readonly kind: "time"; readonly unixMs: number }
  | { readonly kind: "latest" };

/** The timelines that a target could mean. A restore needs exactly one. */
export function timelinesFor(all: readonly TimelineSpan[], target: Target, nowMs: number) {
  const spans = withoutLeftovers(all);
  if (target.kind === "revision") return timelinesWith(spans, target.revision);
  const untilMs = target.kind === "latest" ? Infinity : target.unixMs;
  const begun = spans.filter(({ firstMs }) => firstMs <= untilMs);
  const trusted = begun.filter(
    (span) => !mayHaveLostData(span, spans) && !mayBeTrialOrCopy(span, begun),
  );
  const isSucceeded = (old: TimelineSpan): boolean =>
    begun.some((next) => succeeds(next, old, begun, target));
  const isOutlived = (old: TimelineSpan): boolean =>
    old.lastMs < untilMs && trusted.some((next) => hasCarriedOn(next, old, nowMs));
  const remaining = begun.filter((span) => !isSucceeded(span) && !isOutlived(span));
  // With wrong clocks, timelines can replace each other.
  return remaining.length > 0 ? remaining : begun;
}

/** Whether a restore of the latest state would be refused, or would use another timeline than `own`. */
export function latestMeansOthers(spans: readonly TimelineSpan[], own: TimelineId, nowMs: number) {
  return timelinesFor(spans, { kind: "latest" }, nowMs).some(({ timeline }) => timeline !== own);
}

/** Segments without backups or a recorded branch point matter only if their cluster may have run last. */
function withoutLeftovers(spans: readonly TimelineSpan[]): TimelineSpan[] {
  const lastStartMs = spans.findLast(({ backupsMs }) => backupsMs.length > 0)?.firstMs ?? 0;
  return spans.filter(
    (span) =>
      span.backupsMs.length > 0 || span.branchPoint !== undefined || span.lastMs >= lastStartMs,
  );
}

/** Whether a timeline began empty after another had keys, as a cluster does that has lost all disks. */
function mayHaveLostData(span: TimelineSpan, spans: readonly TimelineSpan[]): boolean {
  return !beganWithState(span) && span !== spans.find((each) => !isUnused(each));
}

/** The doubt extends to all other timelines, since production may have been recovered under a new one. */
function mayBeTrialOrCopy(span: TimelineSpan, spans: readonly TimelineSpan[]): boolean {
  return spans.some(
    (other) => other !== span && (areSidesOfFork(span, other) || beganBeside(span, other)),
  );
}

/** Whichever side notices a fork first leaves the timeline, so either may be production. */
function areSidesOfFork({ timeline: one }: TimelineSpan, { timeline: other }: TimelineSpan) {
  return isForkOf(one, other) || isForkOf(other, one);
}

/** Whether `other` is the earlier timeline, and saved a file after `span` began. */
function beganBeside(span: TimelineSpan, other: TimelineSpan): boolean {
  const { branchPoint, firstMs } = span;
  if (branchPoint !== undefined)
    return (
      other.lastMs > branchPoint.unixMs &&
      (other.firstMs < branchPoint.unixMs || mayBeParent(other, branchPoint))
    );
  // Retention can make production's first file later than a trial's, but only the trial has a bump.
  const isEarlier = other.firstMs < firstMs && other.highestRevision < span.lowestRevision;
  return isEarlier && secondOf(other.lastMs) > secondOf(firstMs);
}

/** A cluster from etcd has no branch point, so once its first files have expired, only this shows it as earlier. */
function mayBeParent(span: TimelineSpan, { cause, parent, revision }: BranchPoint): boolean {
  if (parent !== undefined) return parent === span.timeline;
  return cause === "restored" && !span.hasBranchPoint && had(span, revision);
}

/** Whether a timeline began where another ended: by its recorded branch point, or else by the times of the files. */
function succeeds(
  next: TimelineSpan,
  old: TimelineSpan,
  byStart: readonly TimelineSpan[],
  { kind }: Target,
): boolean {
  const { branchPoint } = next;
  if (next === old || areSidesOfFork(next, old)) return false;
  if (kind === "latest" && next.highestRevision < old.highestRevision) return false;
  if (branchPoint !== undefined && continuesEnd(branchPoint, old)) return true;
  const mayUseTimes =
    branchPoint === undefined || (kind === "time" && branchPoint.cause !== "forked");
  return mayUseTimes && byStart.indexOf(next) > byStart.indexOf(old) && followsInTime(next, old);
}

/**
 * Whether a timeline has gone on saving backups after another has stopped. A running cluster saves one
 * in every interval, also while it is idle. A backup in the future is from a wrong clock.
 */
function hasCarriedOn(next: TimelineSpan, old: TimelineSpan, nowMs: number): boolean {
  const savedMs = next.backupsMs.findLast((unixMs) => unixMs <= nowMs) ?? 0;
  const aloneMs = savedMs - Math.max(old.lastMs, next.branchPoint?.unixMs ?? 0);
  return (
    aloneMs >= CARRIED_ON_INTERVALS * (next.intervalMs ?? DEFAULT_INTERVAL_MS) &&
    savedMs - old.lastMs >= STOPPED_INTERVALS * (old.intervalMs ?? 0)
  );
}

/**
 * From when on the files of a timeline may be deleted: once it has stopped, and its retention period
 * has passed. Undefined while no other timeline has a later backup.
 * @param periodMs the retention period
 */
export function prunableFromMs(
  spans: readonly TimelineSpan[],
  old: TimelineSpan,
  periodMs: number,
) {
  if (!spans.some(({ backupsMs }) => (backupsMs.at(-1) ?? 0) > old.lastMs)) return undefined;
  const stoppedMs = STOPPED_INTERVALS * (old.intervalMs ?? DEFAULT_INTERVAL_MS);
  return old.lastMs + Math.max(periodMs, stoppedMs);
}

/**
 * Whether a timeline began with the last state of another, so that choosing it loses nothing, and need
 * not wait. An idle cluster shows only by the time of a later backup that it still runs.
 */
function continuesEnd({ cause, parent, index, revision, unixMs }: BranchPoint, old: TimelineSpan) {
  if (cause === "forked" || old.endMs > unixMs) return false;
  if (parent === old.timeline) return old.lastIndex <= index || old.highestRevision <= revision;
  const hasSameState = parent === undefined && old.highestRevision === revision;
  return hasSameState || isUnused(old);
}

/** Restores that follow the clock may begin close to each other, but repeat no revision of another cluster. */
function timelinesWith(spans: readonly TimelineSpan[], revision: number): TimelineSpan[] {
  const reached = spans.filter((span) => had(span, revision));
  const certain = reached.filter(({ lowestRevision }) => lowestRevision <= revision);
  if (revision < CLOCK_REVISION_MIN || certain.length === 0) return reached;
  const clusters = new Set(certain.map(({ timeline }) => clusterOf(timeline)));
  return reached.filter(({ timeline }) => clusters.has(clusterOf(timeline)));
}

/** The files do not show where a timeline began: retention deletes the first ones. Only a bump does. */
function had({ lowestRevision, highestRevision }: TimelineSpan, revision: number): boolean {
  const first = lowestRevision - (lowestRevision % REVISIONS_AHEAD);
  return first <= revision && revision <= highestRevision;
}

/** For a target time, and for timelines without a recorded branch point. */
function followsInTime(next: TimelineSpan, old: TimelineSpan): boolean {
  const hasEnded = secondOf(old.lastMs) <= secondOf(next.firstMs);
  const hasOutlived = next.lastMs - old.lastMs > ACCEPTED_AFTER_MS;
  return hasEnded && (beganWithState(next) || isUnused(old) || hasOutlived);
}

function beganWithState({ timeline, lowestRevision }: TimelineSpan): boolean {
  const generation = generationOf(timeline);
  return generation === 0 ? lowestRevision > REVISIONS_AHEAD : generation > EMPTY_GENERATION;
}

/**
 * For members that cannot agree on a bump, the one that takes a revision well above the highest one that clients
 * may have seen. It is a multiple of `REVISIONS_AHEAD`, so that members which see slightly different files compute the same.
 */
export function bumpAbove(revision: number, highestRevision: number): number {
  const steps = Math.round(Math.max(highestRevision - revision, 0) / REVISIONS_AHEAD);
  return (steps + 1) * REVISIONS_AHEAD;
}

/** Whether a cluster can only have gone from one revision to the other by a restore with the default bump. */
export function isBumped(before: number, after: number): boolean {
  return after - before > REVISIONS_AHEAD / 2;
}
