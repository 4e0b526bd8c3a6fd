// SPDX-License-Identifier: Apache-2.0
//
// The writes of a period, oldest first: from each timeline that the running cluster descends from, and then
// from the cluster's own history. The cluster also supplies what it still has from before the archive began.
//
//   cluster   2 ... 40                        91 ... 95
//   archive            41 ... 90

import { binaryString } from "../../base/binary-string.ts";
import type { Reporter } from "../../base/contracts/reporter.ts";
import type { KeyRange } from "../../base/key-range.ts";
import { OperatingError } from "../../base/operating-error.ts";
import type { Client } from "../../client/index.ts";
import { ROUTINE_KEYS } from "../../kubernetes/object-key.ts";
import { ancestryOf, type Break } from "../history/ancestry.ts";
import type { ArchiveReader, WithArchive } from "../history/archive.ts";
import { isAfter, type ListedArchive } from "../history/archive-choice.ts";
import { ArchivedVersions } from "../history/archived-versions.ts";
import type { ClusterHistory } from "../history/cluster-history.ts";
import { awaitSegment, endsBeforeHistory } from "../history/next-segment.ts";
import { compactedMeanwhile } from "../history/past.ts";
import type { RevisionTimes } from "../history/revision-times.ts";
import { isOfCluster, timelineOfCluster } from "../read/choose-timeline.ts";
import type { KeyEvent } from "../read/key-event.ts";
import type { Target } from "../read/target.ts";
import { relationOf } from "../undo/same-history.ts";
import type { Write } from "./object-write.ts";

export interface LiveCluster {
  readonly client: Client;
  readonly patienceMs: number;
  readonly history: ClusterHistory;
  readonly times: RevisionTimes;
}

export interface WriteSources {
  /** Undefined to read only the archive. */
  readonly cluster: LiveCluster | undefined;
  readonly listed: ListedArchive | undefined;
  readonly withArchive: WithArchive;
  readonly reporter: Reporter;
  /** Receives each gap, and the last revision before it, instead of the reporter. */
  readonly onGap?: (text: string, revision: number) => void;
}

export interface WriteSink {
  /** Receives all writes of one revision. */
  add(writes: readonly Write[]): void;
  interrupt(about: Break): void;
}

export type Start = Exclude<Target, { kind: "latest" }>;

/** An action that began before a period must be seen whole, and so must one that has caused a later delete. */
export const MARGIN = { ms: 60_000, revisions: 2000 };

/**
 * Sends the writes from a little before a point on to a sink, or from as close to it as the sources reach.
 * @returns the revision after which it has begun, and whether that is known to precede the point
 */
export type WriteStream = (
  point: Start,
  sink: WriteSink,
) => Promise<{ readonly firstRevision: number; readonly hasPoint: boolean }>;

export function writesIn(sources: WriteSources, range: KeyRange): WriteStream {
  return async (point, sink) => {
    const since: Start =
      point.kind === "time"
        ? { ...point, unixMs: point.unixMs - MARGIN.ms }
        : { ...point, revision: Math.max(point.revision - MARGIN.revisions, 1) };
    const { cluster, listed } = sources;
    const reading = { ...sources, range, point, since, sink };
    if (cluster !== undefined) return fromBoth({ ...reading, cluster });
    const archived = listed && (await fromArchive(reading, listed, undefined));
    return { firstRevision: archived?.first ?? 0, hasPoint: hasBackupBefore(listed, point) };
  };
}

interface Reading extends WriteSources {
  readonly range: KeyRange;
  readonly point: Start;
  /** The point, less the margin. */
  readonly since: Start;
  readonly sink: WriteSink;
}

type LiveReading = Reading & { readonly cluster: LiveCluster };
type LiveFacts = Awaited<ReturnType<typeof liveFacts>>;

async function fromBoth(reading: LiveReading) {
  const { cluster, range, point, since } = reading;
  const live = await liveFacts(cluster, range);
  const listed = await listedWithNextSegment(reading, live);
  const early = listed && (await beforeArchive(reading, listed, live));
  const archived = listed && (await fromArchive(reading, listed, live.clusterId));
  const start = archived?.isContinued
    ? archived.last
    : (early?.last ?? (await liveStart(cluster, since)));
  const oldest = await cluster.history.oldest(range.key);
  if (archived !== undefined) reportSeam(reading, archived, oldest);
  const after = Math.max(start, oldest);
  await fromCluster(reading, after, Infinity);
  const firstRevision = early?.first ?? archived?.first ?? after;
  const wanted = early || !archived ? await liveStart(cluster, point) : 0;
  const hasPoint = hasBackupBefore(listed, point) || firstRevision <= Math.max(wanted, 1);
  return { firstRevision, hasPoint };
}

function hasBackupBefore(listed: ListedArchive | undefined, point: Start): boolean {
  return listed?.all.bases.some((base) => !isAfter(base, point)) ?? false;
}

/** Waits for the next segment if only that can have changes which the reading needs. */
async function listedWithNextSegment({ listed, point }: Reading, live: LiveFacts) {
  const isLive = point.kind === "revision" && point.revision > live.oldest;
  return listed && !isLive && endsBeforeHistory(listed, live)
    ? awaitSegment(listed, live.clusterId, live.oldest)
    : listed;
}

/** Reads the cluster's writes that precede its archive's first backup. Undefined if none is needed or at hand. */
async function beforeArchive(reading: LiveReading, listed: ListedArchive, live: LiveFacts) {
  const { cluster, since } = reading;
  const { all } = listed;
  const isOnlyLater = all.bases.length > 0 && all.bases.every((base) => isAfter(base, since));
  // With several timelines, the cluster's early revisions may be those of any of them.
  if (!isOnlyLater || all.timelines.length > 1) return undefined;
  if (!isOfCluster(timelineOfCluster(all, live.clusterId, listed.timeline), live.clusterId))
    return undefined;
  const last = Math.min(...all.bases.map(({ revision }) => revision));
  const first = Math.max(await liveStart(cluster, since), live.oldest, 1);
  if (first >= last || last > live.current) return undefined;
  // The archive is there to spare the cluster a long watch.
  if (!(await cluster.history.mayWatch(first, live.current))) return undefined;
  await fromCluster(reading, first, last);
  return { first, last };
}

/** Reports why the cluster's history does not begin where the archive ends, if it does not. */
function reportSeam(
  reading: Reading,
  { last, isContinued }: { readonly last: number; readonly isContinued: boolean },
  oldest: number,
): void {
  if (isContinued && last >= oldest) return;
  const text = isContinued
    ? `the changes in revisions ${last + 1} to ${oldest} are compacted, and not archived yet; try again after the next segment`
    : "the cluster does not continue the archive: it was restored, or has lost its data";
  if (isContinued) reportGap(reading, text, last);
  reading.sink.interrupt({ text, unixMs: 0 });
}

async function fromCluster({ cluster, range, sink }: LiveReading, after: number, last: number) {
  for await (const events of cluster.history.changes(range, after, true)) {
    const wanted = events.filter(({ kv }) => kv.modRevision <= last);
    const revisions = [...Map.groupBy(wanted, ({ kv }) => kv.modRevision)];
    const timesMs = await cluster.times.of(revisions.map(([revision]) => revision));
    for (const [at, [, some]] of revisions.entries()) sink.add(writesOf(some, timesMs[at] ?? 0));
    if (wanted.length < events.length) return;
  }
}

function reportGap({ onGap, reporter }: WriteSources, text: string, revision: number): void {
  if (onGap === undefined) reporter.reportIncomplete(text);
  else onGap(text, revision);
}

async function liveFacts({ history }: LiveCluster, { key }: KeyRange) {
  const { current, clusterId } = await history.read(key);
  return { current, clusterId, oldest: await history.oldest(key) };
}

async function liveStart({ times }: LiveCluster, since: Start): Promise<number> {
  if (since.kind === "revision") return since.revision;
  try {
    return (await times.revisionsAt(since.unixMs, "")).revision;
  } catch (error) {
    // The members do not know that time, so all that they have is read.
    if (error instanceof OperatingError) return 0;
    throw error;
  }
}

function fromArchive(reading: Reading, listed: ListedArchive, clusterId: bigint | undefined) {
  const { cluster, withArchive, reporter, range, since, sink } = reading;
  const periods = ancestryOf(listed, since, clusterId);
  if (periods.length === 0) return undefined;
  return withArchive(async (archive: ArchiveReader) => {
    let first = 0;
    for (const { listed: own, since: start, until, beginning } of periods) {
      if (beginning !== undefined) sink.interrupt(beginning);
      const query = { range, since: start, until, content: "both", skipped: ROUTINE_KEYS } as const;
      const versions = new ArchivedVersions(archive, own, query, {
        note: (text) => reporter.note(text),
        refuseUnlessForced: (...texts) => reporter.refuseUnlessForced(...texts),
        reportIncomplete: (text) => {
          reportGap(reading, text, archive.revision);
          sink.interrupt({ text, unixMs: archive.unixMs });
        },
      });
      for await (const events of versions.events()) addArchived(sink, events);
      first ||= versions.firstRevision;
    }
    const last = archive.revision;
    if (cluster === undefined) return { first, last, isContinued: false };
    // The last put and a few keys show whether the cluster has this history.
    const { current, oldest } = await liveFacts(cluster, range);
    const relation = await relationOf(
      archive,
      last,
      { ...cluster, range: { key: range.key } },
      { current, oldest },
    );
    return { first, last, isContinued: relation.kind !== "different" };
  });
}

function addArchived(sink: WriteSink, events: readonly KeyEvent[]): void {
  for (const some of Map.groupBy(events, ({ kv }) => kv.modRevision).values())
    sink.add(writesOf(some, some[0]?.timeMs ?? 0));
}

/** @param events those of one revision */
function writesOf(events: readonly KeyEvent[], timeMs: number): Write[] {
  // A transaction can delete a key that it has created.
  const created = new Set<string>();
  return events.map(({ kv, previous, isDeleted }) => {
    const [revision, name] = [kv.modRevision, binaryString(kv.key)];
    if (kv.version === 1) created.add(name);
    // A compaction removes the previous pair without an error.
    if (previous === undefined && !created.has(name) && !ROUTINE_KEYS.test(name))
      throw compactedMeanwhile(revision);
    return { revision, name, before: previous, after: isDeleted ? undefined : kv, timeMs };
  });
}
