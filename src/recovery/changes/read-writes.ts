// SPDX-License-Identifier: Apache-2.0
//
// Reads writes for the grouping, with their times and both values: from each timeline that the running cluster
// descends from, and then from the cluster. It goes on after a gap. The cluster also supplies what it still has
// from before the archive began.
//
//   cluster   2 ... 40                        91 ... 95
//   archive            41 ... 90

import { isDeepStrictEqual } from "node:util";
import { binaryString } from "../../base/binary-string.ts";
import { type KeyRange, prefixRange } from "../../base/key-range.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { ROUTINE_KEYS } from "../../kubernetes/object-key.ts";
import { ancestryOf, type Break, type Period } from "../history/ancestry.ts";
import type { ArchiveReader } from "../history/archive.ts";
import { isAfter, type ListedArchive, sourceOf } from "../history/archive-choice.ts";
import type { Digested, DigestSink } from "../history/archive-digests.ts";
import { ArchivedVersions } from "../history/archived-versions.ts";
import {
  catalogOf,
  type Extent,
  type HistorySources,
  type LiveCluster,
  readHistory,
} from "../history/joined-history.ts";
import { compactedMeanwhile } from "../history/past.ts";
import { hasRevision } from "../history/same-history.ts";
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
  /** Whether change digests may replace a replay. An undo needs the keys that only a replay can compare. */
  readonly usesDigests?: boolean;
  /** Receives each gap, and the last revision before it, instead of the reporter. */
  readonly onGap?: (text: string, revision: number) => void;
}

export interface WriteSink {
  /** Receives all writes of one revision. */
  add(writes: readonly Write[]): void;
  interrupt(about: Break): void;
  /** Undefined if it needs the values of all writes. */
  readonly routine?: Omit<DigestSink, "add"> | undefined;
  /** Precedes the writes, if there are audit logs. */
  nameBy?(requesters: Requesters): void;
}

export type Start = Exclude<Target, { kind: "latest" }>;

/** An action that began before a period must be seen whole, and so must one that has caused a later delete. */
export const MARGIN = { ms: 60_000, revisions: 2000 };

/**
 * Sends the writes from a little before a point on to a sink, or from as close to it as the sources reach.
 * @returns the revision after which it has begun, whether that is known to precede the point, and how far it has
 * read the cluster
 */
export type WriteStream = (
  point: Start,
  sink: WriteSink,
) => Promise<{
  readonly firstRevision: number;
  readonly hasPoint: boolean;
  readonly lastRevision?: number;
}>;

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
    const firstRevision = replay ? (await sources.withArchive(replay)).first : 0;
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
  let [firstRevision, lastRevision, isArchived, hasBackup] = [0, 0, false, false];
  let early: Awaited<ReturnType<typeof beforeArchive>>;
  const ownStart = async (oldest: number) =>
    Math.max(early?.last ?? (await liveStart(cluster, since)), oldest);
  await readHistory(reading, {
    range,
    needsCompacted: (_, { oldest }) => point.kind === "time" || point.revision <= oldest,
    begin: async (extent) => {
      const { listed, oldest } = extent;
      hasBackup = hasBackupBefore(listed, point);
      lastRevision = extent.current;
      early = listed && (await beforeArchive(reading, listed, extent));
      const replay = listed && replayOf(reading, listed, extent);
      if (replay === undefined) {
        firstRevision = await ownStart(oldest);
        return firstRevision;
      }
      isArchived = early === undefined;
      return async (archive) => {
        const { first, isContinued } = await replay(archive);
        firstRevision = early?.first ?? first;
        // A change can span all keys, and comparing those would read the whole store.
        return { range: { key: range.key }, lastRevision: Infinity, isContinued };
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
      sink.interrupt({ text, unixMs: 0, isGap: kind === "compacted" });
      return kind === "compacted" ? oldest : ownStart(oldest);
    },
    add: (events) => {
      lastRevision = Math.max(lastRevision, events.at(-1)?.kv.modRevision ?? 0);
      return addLive(reading, events);
    },
  });
  const wanted = isArchived ? 0 : await liveStart(cluster, point);
  return {
    firstRevision,
    lastRevision,
    hasPoint: hasBackup || firstRevision <= Math.max(wanted, 1),
  };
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

export async function addLive(
  { cluster, sink }: Pick<LiveReading, "cluster" | "sink">,
  events: readonly KeyEvent[],
) {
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
function replayOf(reading: Reading, listed: ListedArchive, extent: Extent | undefined) {
  const periods = ancestryOf(listed, reading.since, extent?.clusterId);
  if (periods.length === 0) return undefined;
  // A digest does not name routine keys, so it cannot count those of a range.
  const usesDigests = reading.usesDigests && isDeepStrictEqual(reading.range, prefixRange(""));
  return async (archive: ArchiveReader) => {
    let [first, isContinued] = [0, false];
    for (const period of periods) {
      if (period.beginning !== undefined) reading.sink.interrupt(period.beginning);
      const digestSink =
        usesDigests && period === periods.at(-1) ? digestSinkOf(reading.sink) : undefined;
      const own = digestSink
        ? await readWithDigests(reading, archive, period, digestSink, extent)
        : { first: await replayPeriod(reading, archive, period), isContinued: false };
      first ||= own.first;
      ({ isContinued } = own);
    }
    return { first, isContinued };
  };
}

/** Undefined if the sink needs more than digests have. */
export function digestSinkOf(sink: WriteSink): DigestSink | undefined {
  return sink.routine && { ...sink.routine, add: (events) => addArchived(sink, events) };
}

/** Replays only what the digests lack, and their end if nothing else shows that the cluster continues it. */
async function readWithDigests(
  reading: Reading,
  archive: ArchiveReader,
  period: Period,
  sink: DigestSink,
  extent: Extent | undefined,
) {
  const { cluster } = reading;
  const source = sourceOf(period.listed, period.until, "--since");
  const digests = archive.digests(source);
  const isContinued = async (read: Digested): Promise<boolean> =>
    !cluster ||
    !extent ||
    (isOfCluster(source.catalog, extent.clusterId) && hasRevision(cluster.history, read, extent));
  for (let [since, first] = [period.since, 0]; ;) {
    const read = await digests.read(since, sink);
    first ||= read?.first ?? 0;
    if (read?.isAtEnd && (await isContinued(read))) {
      archive.endAt(read.revision);
      return { first, isContinued: true };
    }
    if (read !== undefined) since = { kind: "revision", revision: read.revision };
    const next = await digests.nextStart(since);
    const replayed = await replayPeriod(reading, archive, {
      ...period,
      since,
      until: next ?? period.until,
    });
    first ||= replayed;
    if (next === undefined) return { first, isContinued: false };
    since = next;
  }
}

/** Returns the revision after which it has begun. */
async function replayPeriod(
  reading: Reading,
  archive: ArchiveReader,
  { listed, since, until }: Period,
) {
  const { reporter, range, sink } = reading;
  const query = { range, since, until, content: "both", skipped: ROUTINE_KEYS } as const;
  const versions = new ArchivedVersions(archive, listed, query, {
    note: (text) => reporter.note(text),
    refuseUnlessForced: (...texts) => reporter.refuseUnlessForced(...texts),
    reportIncomplete: (text) => {
      reportGap(reading, text, archive.revision);
      sink.interrupt({ text, unixMs: archive.unixMs, isGap: true });
    },
  });
  for await (const events of versions.events()) addArchived(sink, events);
  return versions.firstRevision;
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
