// SPDX-License-Identifier: Apache-2.0
//
// The writes of a period, oldest first: from each timeline that the running cluster descends from, and then
// from the cluster's own history.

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
 * Reads from a little before a point on, or from as close to it as the sources reach.
 * @returns the revision after which it has begun, and whether that is known to precede the point
 */
export async function readWrites(
  sources: WriteSources,
  range: KeyRange,
  point: Start,
  sink: WriteSink,
) {
  const { cluster } = sources;
  const since: Start =
    point.kind === "time"
      ? { ...point, unixMs: point.unixMs - MARGIN.ms }
      : { ...point, revision: Math.max(point.revision - MARGIN.revisions, 1) };
  const live = cluster && (await liveFacts(cluster, range));
  let { listed } = sources;
  const isLive = point.kind === "revision" && point.revision > (live?.oldest ?? 0);
  if (listed && live && !isLive && endsBeforeHistory(listed, live))
    listed = await awaitSegment(listed, live.clusterId, live.oldest);
  const archived =
    listed && (await fromArchive(sources, listed, live?.clusterId, range, since, sink));
  const isArchived = listed?.all.bases.some((base) => !isAfter(base, point)) ?? false;
  if (cluster === undefined) return { firstRevision: archived?.first ?? 0, hasPoint: isArchived };
  let after = archived?.isContinued ? archived.last : await liveStart(cluster, since);
  const oldest = await cluster.history.oldest(range.key);
  if (archived !== undefined && (!archived.isContinued || after < oldest)) {
    const text = archived.isContinued
      ? `the changes in revisions ${after + 1} to ${oldest} are compacted, and not archived yet; try again after the next segment`
      : "the cluster does not continue the archive: it was restored, or has lost its data";
    if (archived.isContinued) reportGap(sources, text, after);
    sink.interrupt({ text, unixMs: 0 });
  }
  after = Math.max(after, oldest);
  for await (const events of cluster.history.changes(range, after, true)) {
    const revisions = [...Map.groupBy(events, ({ kv }) => kv.modRevision)];
    const timesMs = await cluster.times.of(revisions.map(([revision]) => revision));
    for (const [at, [, some]] of revisions.entries()) sink.add(writesOf(some, timesMs[at] ?? 0));
  }
  const firstRevision = archived?.first ?? after;
  const start = archived === undefined ? await liveStart(cluster, point) : 0;
  return { firstRevision, hasPoint: isArchived || firstRevision <= Math.max(start, 1) };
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

function fromArchive(
  sources: WriteSources,
  listed: ListedArchive,
  clusterId: bigint | undefined,
  range: KeyRange,
  since: Start,
  sink: WriteSink,
) {
  const { cluster, withArchive, reporter } = sources;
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
          reportGap(sources, text, archive.revision);
          sink.interrupt({ text, unixMs: archive.unixMs });
        },
      });
      for await (const events of versions.events())
        for (const some of Map.groupBy(events, ({ kv }) => kv.modRevision).values())
          sink.add(writesOf(some, some[0]?.timeMs ?? 0));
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
