// SPDX-License-Identifier: Apache-2.0
//
// Reads writes for the grouping, with their times and both values: from each timeline that the running cluster
// descends from, and then from the cluster. It goes on after a gap. The cluster also supplies what it still has
// from before the archive began.
//
//   cluster   2 ... 40                        91 ... 95
//   archive            41 ... 90

import { binaryString } from "../../base/binary-string.ts";
import type { KeyRange } from "../../base/key-range.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { ROUTINE_KEYS } from "../../kubernetes/object-key.ts";
import { ancestryOf, type Break } from "../history/ancestry.ts";
import type { ArchiveReader } from "../history/archive.ts";
import { isAfter, type ListedArchive } from "../history/archive-choice.ts";
import { ArchivedVersions } from "../history/archived-versions.ts";
import {
  catalogOf,
  type Extent,
  type HistorySources,
  type LiveCluster,
  readHistory,
} from "../history/joined-history.ts";
import { compactedMeanwhile } from "../history/past.ts";
import { isOfCluster } from "../read/choose-timeline.ts";
import type { KeyEvent } from "../read/key-event.ts";
import type { Target } from "../read/target.ts";
import type { AuditIndex } from "./audit-index.ts";
import type { Write } from "./object-write.ts";
import { Requesters } from "./requesters.ts";

export interface WriteSources extends Omit<HistorySources, "cluster"> {
  /** Undefined to read only the archive. */
  readonly cluster: LiveCluster | undefined;
  /** Names the users of writes. */
  readonly audit?: AuditIndex | undefined;
  /** Receives each gap, and the last revision before it, instead of the reporter. */
  readonly onGap?: (text: string, revision: number) => void;
}

export interface WriteSink {
  /** Receives all writes of one revision. */
  add(writes: readonly Write[]): void;
  interrupt(about: Break): void;
  /** Precedes the writes, if there are audit logs. */
  nameBy?(requesters: Requesters): void;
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
    const { cluster, listed, audit } = sources;
    if (audit !== undefined) sink.nameBy?.(new Requesters(audit));
    const reading = { ...sources, range, point, since, sink };
    if (cluster !== undefined) return fromBoth({ ...reading, cluster });
    const replay = listed && replayOf(reading, listed, undefined);
    const firstRevision = replay ? await sources.withArchive(replay) : 0;
    return { firstRevision, hasPoint: hasBackupBefore(listed, point) };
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

async function fromBoth(reading: LiveReading) {
  const { cluster, range, point, since, sink } = reading;
  let [firstRevision, isArchived, hasBackup] = [0, false, false];
  let early: Awaited<ReturnType<typeof beforeArchive>>;
  const ownStart = async (oldest: number) =>
    Math.max(early?.last ?? (await liveStart(cluster, since)), oldest);
  await readHistory(reading, {
    range,
    needsCompacted: (_, { oldest }) => point.kind === "time" || point.revision <= oldest,
    begin: async (extent) => {
      const { listed, clusterId, oldest } = extent;
      hasBackup = hasBackupBefore(listed, point);
      early = listed && (await beforeArchive(reading, listed, extent));
      const replay = listed && replayOf(reading, listed, clusterId);
      if (replay === undefined) {
        firstRevision = await ownStart(oldest);
        return firstRevision;
      }
      isArchived = early === undefined;
      return async (archive) => {
        const first = await replay(archive);
        firstRevision = early?.first ?? first;
        // A change can span all keys, and comparing those would read the whole store.
        return { range: { key: range.key }, lastRevision: Infinity };
      };
    },
    resume: async ({ revision }, gap) => {
      if (gap === undefined) return revision;
      const { kind, oldest } = gap;
      const text =
        kind === "compacted"
          ? `${gap.text} are compacted, and not archived yet; try again after the next segment`
          : "the cluster does not continue the archive: it was restored, or has lost its data";
      if (kind !== "different") reportGap(reading, text, revision);
      sink.interrupt({ text, unixMs: 0 });
      return kind === "compacted" ? oldest : ownStart(oldest);
    },
    add: (events) => addLive(reading, events),
  });
  const wanted = isArchived ? 0 : await liveStart(cluster, point);
  return { firstRevision, hasPoint: hasBackup || firstRevision <= Math.max(wanted, 1) };
}

function hasBackupBefore(listed: ListedArchive | undefined, point: Start): boolean {
  return listed?.all.bases.some((base) => !isAfter(base, point)) ?? false;
}

/** Reads the cluster's writes that precede its archive's first backup. Undefined if none is needed or at hand. */
async function beforeArchive(reading: LiveReading, listed: ListedArchive, live: Extent) {
  const { cluster, range, since } = reading;
  const { all } = listed;
  const isOnlyLater = all.bases.length > 0 && all.bases.every((base) => isAfter(base, since));
  // With several timelines, the cluster's early revisions may be those of any of them.
  if (!isOnlyLater || all.timelines.length > 1) return undefined;
  if (!isOfCluster(catalogOf(listed, live), live.clusterId)) return undefined;
  const last = Math.min(...all.bases.map(({ revision }) => revision));
  const first = Math.max(await liveStart(cluster, since), live.oldest, 1);
  if (first >= last || last > live.current) return undefined;
  // The archive is there to spare the cluster a long watch.
  if (!(await cluster.history.mayWatch(first, live.current))) return undefined;
  for await (const events of cluster.history.changes(range, first, true)) {
    const wanted = events.filter(({ kv }) => kv.modRevision <= last);
    await addLive(reading, wanted);
    if (wanted.length < events.length) break;
  }
  return { first, last };
}

async function addLive({ cluster, sink }: LiveReading, events: readonly KeyEvent[]) {
  const revisions = [...Map.groupBy(events, ({ kv }) => kv.modRevision)];
  const timesMs = await cluster.times.of(revisions.map(([revision]) => revision));
  for (const [at, [, some]] of revisions.entries()) sink.add(writesOf(some, timesMs[at] ?? 0));
}

function reportGap({ onGap, reporter }: WriteSources, text: string, revision: number): void {
  if (onGap === undefined) reporter.reportIncomplete(text);
  else onGap(text, revision);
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

/** Undefined without a backup. The replay returns the revision after which it has begun. */
function replayOf(reading: Reading, listed: ListedArchive, clusterId: bigint | undefined) {
  const { reporter, range, since, sink } = reading;
  const periods = ancestryOf(listed, since, clusterId);
  if (periods.length === 0) return undefined;
  return async (archive: ArchiveReader): Promise<number> => {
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
    return first;
  };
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
