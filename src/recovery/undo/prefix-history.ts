// SPDX-License-Identifier: Apache-2.0
//
// What has happened to a prefix since a point in time: from the archive as far as it goes, and then from the
// cluster's history. The two are joined only if they are one history.

import { KVService } from "../../api/gen/etcdserverpb.ts";
import { binaryString } from "../../base/binary-string.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { REVISIONS_AHEAD } from "../../base/revision-key.ts";
import { withinRateLimits } from "../../client/index.ts";
import type { ArchiveReader } from "../history/archive.ts";
import {
  covers,
  endOfArchive,
  isBefore,
  type ListedArchive,
  listArchive,
} from "../history/archive-choice.ts";
import { clusterSource } from "../history/cluster-source.ts";
import { pairsByKey } from "../history/key-source.ts";
import { awaitSegment, endsBeforeHistory } from "../history/next-segment.ts";
import { type ArchiveSource, isOfCluster, timelineOfCluster } from "../read/choose-timeline.ts";
import { pointText } from "../read/target.ts";
import { KeyChanges } from "./key-changes.ts";
import {
  liveHistory,
  livePoint,
  liveTarget,
  type PrefixHistory,
  requireExact,
  resultOf,
  type Undo,
} from "./live-history.ts";
import { type Relation, relationAt, relationOf } from "./same-history.ts";
import { callOptions, type UndoRequest, type UndoSources } from "./undo-request.ts";

export type { PrefixHistory };

const LATEST = { kind: "latest" } as const;
const TWO_HISTORIES =
  "the archive and the cluster have different histories, as after a restore or a loss of data";

/** A compaction has removed changes from before the command's start that the listed files lack. */
class OvertakenError extends Error {}

export async function prefixHistory(
  request: UndoRequest,
  sources: UndoSources,
): Promise<PrefixHistory> {
  // The archive is listed first, so that its own cluster cannot have a lower revision.
  const listed = sources.archive && (await listArchive(sources.archive));
  const undo = await withClusterFacts({ ...request, ...sources });
  if (listed === undefined) {
    const advice = "set --from to a backup directory with an archive";
    return liveHistory(undo, await liveTarget(undo, advice), advice);
  }
  if (!isOvertaken(undo, listed)) {
    try {
      return await joinedHistory(undo, listed, true);
    } catch (error) {
      if (!(error instanceof OvertakenError)) throw error;
    }
  }
  const { clusterId, startRevision } = undo;
  const later = await awaitSegment(listed, clusterId, startRevision);
  return joinedHistory({ ...(await withClusterFacts(undo)), startRevision }, later, false);
}

async function withClusterFacts(given: UndoRequest & UndoSources): Promise<Undo> {
  const { client, range, history } = given;
  const reading = { ...callOptions(given), repeatable: true };
  const { header } = await client.call(KVService.range, { key: range.key }, reading);
  const { clusterId = 0n, revision: current = 0 } = header ?? {};
  const oldest = await history.oldest(range.key);
  return { ...given, clusterId, current, oldest, startRevision: current, doubts: [] };
}

function catalogOf({ clusterId }: Undo, { all, timeline }: ListedArchive) {
  return timelineOfCluster(all, clusterId, timeline);
}

/** Whether the cluster has compacted changes that this undo needs, and that the next segment may have. */
function isOvertaken(undo: Undo, listed: ListedArchive): boolean {
  const { oldest, target, until, isDeletedOnly } = undo;
  const isCovered = catalogOf(undo, listed).bases.some((base) => covers(base, target));
  if (isDeletedOnly && until?.kind === "latest" && isCovered) return false;
  if (target.kind === "revision" && target.revision >= oldest) return false;
  return endsBeforeHistory(listed, undo);
}

/** @param mayRepeat whether to throw an `OvertakenError` instead of going on with a gap */
async function joinedHistory(undo: Undo, listed: ListedArchive, mayRepeat: boolean) {
  const { target, oldest } = undo;
  const catalog = catalogOf(undo, listed);
  const source = { catalog, target, identities: listed.identities };
  if (listed.timeline === "") undo.doubts.push(...otherMeanings(source, "--deleted "));
  const end = endOfArchive(catalog);
  const extent = end ? `ends at ${pointText(end)}` : "has no backup yet";
  const advice = catalog.segments.some((each) => each.timeline === catalog.timeline)
    ? `${catalog.location} ${extent}: try again after the next segment (--archive-interval), or with another member's directory; if no segment follows, as after a restore, use that revision`
    : `${catalog.location} ${extent}, and has no segments: try again after the next one if the members have --archive, else load the keys from a backup`;
  // The archive has the more precise times. If neither has the target, the archive explains why.
  const isArchived =
    catalog.bases.some((base) => covers(base, target)) ||
    ((target.kind === "time" || target.revision < oldest) &&
      catalog.bases.some(({ window }) => !isBefore(window, target)));
  if (isArchived)
    return undo.withArchive(async (archive) => {
      await open(undo, archive, source);
      await archive.requireExact(target, "--to", undo);
      return archivedHistory(undo, archive, source, advice, mayRepeat);
    });
  const point = await liveTarget(undo, advice);
  if (end !== undefined) await checkUnusedArchive(undo, source, point.revision, end.revision);
  return liveHistory(undo, point, advice);
}

async function open(
  { target, oldest, reporter }: Undo,
  archive: ArchiveReader,
  source: ArchiveSource,
) {
  try {
    for (const text of (await archive.open(source)).notices) reporter.note(text);
  } catch (cause) {
    const isLive = target.kind === "revision" && target.revision >= oldest;
    if (!isLive || !(cause instanceof OperatingError)) throw cause;
    const advice = "if the revision is from this cluster's present history, omit --from";
    throw new OperatingError(`${cause.message}; ${advice}`, { cause });
  }
}

/** A restore without a bump uses revisions again, so a revision can also mean the lost state. */
export function otherMeanings(
  { catalog: { timelines, timeline }, target }: ArchiveSource,
  flags: string,
): string[] {
  const { branchPoint, lowestRevision = 0 } =
    timelines.find((each) => each.timeline === timeline) ?? {};
  if (target.kind !== "revision" || target.revision <= (branchPoint?.revision ?? 0)) return [];
  if (flags === "" && target.revision < lowestRevision) return [];
  return timelines
    .filter((each) => each.timeline !== timeline)
    .filter(
      (each) => each.lowestRevision <= target.revision && target.revision <= each.highestRevision,
    )
    .map(
      (each) =>
        `revision ${target.revision} is also in timeline ${each.timeline}, which this cluster does not continue; ` +
        `for the keys of that timeline, use ${flags}--timeline ${each.timeline}, and for this cluster's revision, --timeline ${timeline}`,
    );
}

/** The undo needs only the cluster's history, but the user may have taken the target from another one. */
async function checkUnusedArchive(
  undo: Undo,
  source: ArchiveSource,
  revision: number,
  end: number,
) {
  const relation = await undo.withArchive(async (archive) => {
    await open(undo, archive, { ...source, target: LATEST });
    return relationOf(archive, end, undo, undo);
  });
  if (relation.kind !== "different") return;
  const problem = `${TWO_HISTORIES}: ${relation.evidence}. The archive lacks revision ${revision}`;
  const lost = `To bring back the keys that the archive has last, run: ${undo.commands.undoDeleted(end)}`;
  if (revision <= end)
    throw new OperatingError(`${problem}; omit --from to use the cluster's. ${lost}`);
  undo.reporter.note(`${problem}, so this undo uses only the cluster's history. ${lost}`);
}

async function archivedHistory(
  undo: Undo,
  archive: ArchiveReader,
  source: ArchiveSource,
  advice: string,
  mayRepeat: boolean,
): Promise<PrefixHistory> {
  const { range, history } = undo;
  const targetRevision = archive.revision;
  const atTarget = await relationAt(archive, undo, undo);
  const { changes, isUntilOpen } = await archivedChanges(undo, archive);
  const highest = endOfArchive(source.catalog)?.revision ?? 0;
  const relation =
    atTarget?.kind === "different" ? atTarget : await relationOf(archive, highest, undo, undo);
  const separation = separationOf(undo, source, archive.revision, relation, changes);
  let untilPoint: Awaited<ReturnType<typeof livePoint>> | undefined;
  if (separation !== undefined) {
    const own = atTarget
      ? ` The cluster has its own revision ${targetRevision}: for a mistake that was made after the restore or the loss, omit --from.`
      : "";
    acceptSeparation(undo, `${separation}.${own}`, targetRevision, archive.revision, changes);
  } else if (isUntilOpen) untilPoint = await liveUntil(undo, archive, changes, advice);
  const result = resultOf(undo, targetRevision, changes);
  if (relation.kind === "same") {
    await changes.addAll(history.changes(range, archive.revision, true));
    if (untilPoint !== undefined) requireExact(changes, untilPoint);
    return result;
  }
  // The cluster's history would add keys that did not exist at the target.
  if (separation !== undefined || result.wantsAllKeys)
    await withinRateLimits({}, () => addMissingKeys(undo, archive, changes));
  // Changes since the command's start are no part of the mistake, and the plan keeps them.
  else if (archive.revision >= undo.startRevision) return result;
  else if (mayRepeat && archive.obstacle?.kind === "end") throw new OvertakenError();
  else await addChangesAfterGap(undo, archive, targetRevision, changes);
  return { ...result, hasGap: true };
}

/** Takes the end of the mistake from the cluster, since the archive ends before its time. */
async function liveUntil(undo: Undo, archive: ArchiveReader, changes: KeyChanges, advice: string) {
  const { until = LATEST, current } = undo;
  const { kind, reason } = archive.obstacle ?? {};
  const point =
    archive.revision < current
      ? await livePoint(undo, until, "--until", kind === "end" ? advice : `${reason}`)
      : undefined;
  changes.untilRevision = point?.revision ?? current;
  return point;
}

/** Across two histories, only missing keys can come back. */
function acceptSeparation(
  { isDeletedOnly, until, commands, reporter, doubts }: Undo,
  separation: string,
  targetRevision: number,
  archivedRevision: number,
  changes: KeyChanges,
): void {
  if (!isDeletedOnly)
    throw new OperatingError(
      `not changed: ${separation} To bring back the archive's keys of revision ${targetRevision} that are missing now, run: ${commands.undoDeleted(targetRevision)}`,
    );
  reporter.note(
    `${separation} This undo brings back only missing keys, with the archive's values. To list those with other values, use: ${commands.diffFrom(targetRevision)}`,
  );
  if (changes.untilRevision <= archivedRevision) return;
  changes.untilRevision = Infinity;
  if (until?.kind !== "latest")
    doubts.push(
      `--until is after the archive's last revision, so keys that were deleted later would come back too; to leave them deleted, use --until ${archivedRevision}, and to bring them back, omit --until`,
    );
}

/** All changes up to the end of the archive. `isUntilOpen`: it ends before the time of `--until`. */
async function archivedChanges(undo: Undo, archive: ArchiveReader) {
  const { until, range, selection } = undo;
  const given = until?.kind === "revision" ? until.revision : Infinity;
  const changes = new KeyChanges(until === undefined ? 0 : given, selection);
  if (until?.kind === "time") {
    await changes.addAll(archive.changes(range, until, "previous"));
    if (archive.obstacle !== undefined) return { changes, isUntilOpen: true };
    changes.untilRevision = archive.revision;
    await archive.requireExact(until, "--until", undo);
  }
  await changes.addAll(archive.changes(range, LATEST, "previous"));
  return { changes, isUntilOpen: false };
}

/** Why the cluster's history must not be joined to the archive's; undefined if it may. */
function separationOf(
  { oldest, clusterId, isDeletedOnly }: Undo,
  { catalog }: ArchiveSource,
  revision: number,
  relation: Relation,
  { untilRevision }: KeyChanges,
): string | undefined {
  if (relation.kind === "same") return undefined;
  if (relation.kind === "different") return `${TWO_HISTORIES}: ${relation.evidence}`;
  const wasRestored = oldest - revision > REVISIONS_AHEAD / 2 || !isOfCluster(catalog, clusterId);
  if (wasRestored && relation.sharedRevision < Math.min(untilRevision || Infinity, revision))
    return "the cluster has been restored or replaced, and its keys do not show that it has the archive's history";
  // Without --until, --deleted needs no history. A longer undo fails with a better message in the gap.
  if (relation.isDisjoint && !isDeletedOnly && untilRevision > 0 && untilRevision <= revision)
    return `the cluster has none of the keys of the archive's revision ${revision}, and may have another history`;
  return undefined;
}

/** Adds the keys that the archive has unchanged since the target, and that the cluster has lost or replaced. */
async function addMissingKeys(
  undo: Undo,
  archive: ArchiveReader,
  changes: KeyChanges,
): Promise<void> {
  const present = await clusterSource({ ...undo, revision: 0 });
  for await (const { key, one, other } of pairsByKey(archive, present, undo.range)) {
    if (one === undefined || one.createRevision === other?.createRevision) continue;
    if (changes.keys.has(binaryString(key))) continue;
    changes.add({ kv: { ...one, modRevision: archive.revision }, previous: one, isDeleted: false });
  }
}

async function addChangesAfterGap(
  { range, history, isDeletedOnly, reporter, doubts, commands }: Undo,
  archive: ArchiveReader,
  targetRevision: number,
  changes: KeyChanges,
) {
  // A compaction may have followed the first reading.
  const oldest = await history.oldest(range.key);
  const unknown = `the changes in revisions ${archive.revision + 1} to ${oldest} are unknown: ${archive.obstacle?.reason}`;
  if (changes.untilRevision === 0 || changes.untilRevision > archive.revision)
    throw new OperatingError(
      `${unknown}; try again after the next segment, or with another member's archive. --deleted without --until needs only the state at --to`,
    );
  await changes.addAll(history.changes(range, oldest, true));
  const problem = `${unknown}; a key that was deleted on purpose in them would come back`;
  if (isDeletedOnly) reporter.note(problem);
  else
    doubts.push(
      `${problem}. To bring back all missing keys, run: ${commands.undoDeleted(targetRevision)}`,
    );
}
