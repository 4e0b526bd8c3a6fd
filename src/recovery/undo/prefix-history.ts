// SPDX-License-Identifier: Apache-2.0
//
// What has happened to a prefix since a point in time: from the archive as far as it goes, and then from the
// cluster's history. The two are joined only if they are one history.

import { KVService } from "../../api/gen/etcdserverpb.ts";
import { binaryString } from "../../base/binary-string.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { REVISIONS_AHEAD } from "../../base/revision-key.ts";
import { durationMs } from "../../cli/connect.ts";
import { relatedCommand, type UndoQuery, undoCommand } from "../../cli/keys/undo-query.ts";
import { withinRateLimits } from "../../client/index.ts";
import { type Archive, withArchive } from "../history/archive.ts";
import { covers, endOfArchive, isBefore, listArchive } from "../history/archive-choice.ts";
import { type ClusterHistory, historyOf } from "../history/cluster-history.ts";
import { clusterSource } from "../history/cluster-source.ts";
import { pairsByKey } from "../history/key-source.ts";
import { isReadable, warnOfEarlyProgress } from "../history/past.ts";
import { RevisionTimes } from "../history/revision-times.ts";
import { type ArchiveSource, isOfCluster, timelineOfCluster } from "../read/choose-timeline.ts";
import { absenceWarnings, pointText, type Target } from "../read/target.ts";
import { KeyChanges } from "./key-changes.ts";
import { type LiveRevisions, type Relation, relationAt, relationOf } from "./same-history.ts";

/** Releases that report progress too early serve a watch that is behind every 100 ms. */
const EARLY_PROGRESS_QUIET_MS = 2000;
const LATEST = { kind: "latest" } as const;
const TWO_HISTORIES =
  "the archive and the cluster have different histories, as after a restore or a loss of data";
const NOT_COMPARED =
  "this undo uses only the cluster's history, which could not be compared with the archive";
const NOT_PROVEN = "it is not proven that the cluster has the archive's history";

export interface PrefixHistory {
  readonly targetRevision: number;
  readonly changes: KeyChanges;
  /** Whether every missing key comes back, so that it does not matter when it was deleted. */
  readonly wantsAllKeys: boolean;
  /** Whether the changes of some revisions are unknown. */
  readonly hasGap: boolean;
  /** What is uncertain about the target or the changes. */
  readonly warnings: readonly string[];
}

/** An undo with the facts of its cluster. */
interface Undo extends UndoQuery, LiveRevisions {
  readonly clusterId: bigint;
  readonly history: ClusterHistory;
  readonly patienceMs: number;
  readonly warnings: string[];
}

export async function prefixHistory(query: UndoQuery): Promise<PrefixHistory> {
  // The archive is listed first, so that its own cluster cannot have a lower revision.
  const listed = query.archive && (await listArchive(query.archive));
  const undo = await withClusterFacts(query);
  if (listed === undefined) {
    const advice = "set --from to a backup directory with an archive";
    return liveHistory(undo, await liveTarget(undo, advice), advice);
  }
  const { target, oldest } = undo;
  const catalog = timelineOfCluster(listed.all, undo.clusterId, listed.timeline);
  const source = { catalog, target, identities: listed.identities };
  if (listed.timeline === "") undo.warnings.push(...otherMeanings(source));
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
  if (isArchived) {
    const reading = { isBinding: false };
    try {
      return await withArchive(query.call, async (archive) => {
        undo.warnings.push(...(await archive.open(source)).warnings);
        return archivedHistory(undo, archive, source, advice, reading);
      });
    } catch (error) {
      const isLive = target.kind === "revision" && target.revision >= oldest;
      if (reading.isBinding || !isLive || !(error instanceof OperatingError)) throw error;
      // Earlier releases did not read the archive while the cluster had the history.
      undo.warnings.push(`${NOT_COMPARED}: ${error.message}`);
      return liveHistory(undo, await liveTarget(undo, error.message), advice);
    }
  }
  const targetRevision = await liveTarget(undo, advice);
  if (end !== undefined) await checkUnusedArchive(undo, source, targetRevision, end.revision);
  return liveHistory(undo, targetRevision, advice);
}

async function withClusterFacts(query: UndoQuery): Promise<Undo> {
  const { call, session, client, range, options } = query;
  const reading = { ...options(), repeatable: true };
  const { header } = await client.call(KVService.range, { key: range.key }, reading);
  const { clusterId = 0n, revision: current = 0 } = header ?? {};
  const isEarly = await warnOfEarlyProgress(call, client, options(), true);
  const history = historyOf(call, session, client, isEarly ? EARLY_PROGRESS_QUIET_MS : 0);
  const oldest = await history.oldest(range.key);
  const patienceMs = durationMs(call.values, "command-timeout");
  return { ...query, clusterId, current, oldest, history, patienceMs, warnings: [] };
}

/** A restore without a bump uses revisions again, so a revision can also mean the lost state. */
function otherMeanings({ catalog: { timelines, timeline }, target }: ArchiveSource): string[] {
  const { origin } = timelines.find((each) => each.timeline === timeline) ?? {};
  if (target.kind !== "revision" || target.revision <= (origin?.revision ?? 0)) return [];
  return timelines
    .filter((each) => each.timeline !== timeline)
    .filter(
      (each) => each.lowestRevision <= target.revision && target.revision <= each.highestRevision,
    )
    .map(
      (each) =>
        `revision ${target.revision} is also in timeline ${each.timeline}, which this cluster does not continue; ` +
        `for the keys of that timeline, use --deleted --timeline ${each.timeline}`,
    );
}

/** @param advice what to do if the cluster's history does not have the target */
async function liveTarget(undo: Undo, advice: string): Promise<number> {
  const { client, range, oldest, current } = undo;
  const revision = await liveRevision(undo, undo.target, "--to", advice);
  if (revision > current)
    throw failure(`revision ${revision} is after the current one, ${current}`);
  if (revision < oldest)
    throw failure(
      `revision ${revision} has been compacted; the oldest one available is ${oldest}; ${advice}`,
    );
  if (!(await isReadable(client, range.key, revision, undo.options())))
    throw failure(
      `revision ${revision} has been compacted, or a restore has skipped it; to bring back the keys that a restore ` +
        "has lost, use --deleted with --from and the earlier --timeline",
    );
  return revision;
}

async function liveRevision(undo: Undo, target: Target, flag: string, advice: string) {
  if (target.kind !== "time") return target.kind === "latest" ? Infinity : target.revision;
  const other = undo.archive
    ? `${flag} REVISION; ${advice}`
    : `${flag} REVISION or --from BACKUP_DIRECTORY`;
  const { revision, latest } = await RevisionTimes.with(undo.session.options, (times) =>
    times.revisionsAt(target.unixMs, other),
  );
  undo.warnings.push(...absenceWarnings(target, revision, latest, flag));
  return revision;
}

async function liveHistory(undo: Undo, targetRevision: number, advice: string) {
  const { until, range, history, selection } = undo;
  const untilRevision = until ? await liveRevision(undo, until, "--until", advice) : 0;
  const changes = new KeyChanges(untilRevision, selection);
  await changes.addAll(history.changes(range, targetRevision, true));
  return resultOf(undo, targetRevision, changes);
}

/** The undo needs only the cluster's history, but the user may have taken the target from another one. */
async function checkUnusedArchive(
  undo: Undo,
  source: ArchiveSource,
  revision: number,
  end: number,
) {
  const relation = await withArchive(undo.call, async (archive) => {
    await archive.open({ ...source, target: LATEST });
    return relationOf(archive, end, undo, undo);
  }).catch((error: unknown) => {
    if (!(error instanceof OperatingError)) throw error;
    undo.warnings.push(`${NOT_COMPARED}: ${error.message}`);
  });
  if (relation?.kind !== "different") return;
  const problem = `${TWO_HISTORIES}: ${relation.evidence}. The archive lacks revision ${revision}`;
  const lost = `To bring back the keys that the archive has last, run: ${undoCommand(undo, { words: `--deleted --prefix --to ${end}` })}`;
  if (revision <= end) throw failure(`${problem}; omit --from to use the cluster's. ${lost}`);
  undo.warnings.push(`${problem}, so this undo uses only the cluster's history. ${lost}`);
}

/** @param reading `isBinding` becomes true once a failure must not lead to the cluster's history instead */
async function archivedHistory(
  undo: Undo,
  archive: Archive,
  source: ArchiveSource,
  advice: string,
  reading: { isBinding: boolean },
) {
  const { until, range, history, isDeletedOnly, warnings } = undo;
  const targetRevision = archive.revision;
  const atTarget = await relationAt(archive, undo, undo);
  reading.isBinding = atTarget?.kind === "different";
  const { changes, isUntilOpen } = await archivedChanges(undo, archive);
  reading.isBinding = true;
  const highest = endOfArchive(source.catalog)?.revision ?? 0;
  const relation =
    atTarget?.kind === "different" ? atTarget : await relationOf(archive, highest, undo, undo);
  const separation = separationOf(undo, source, archive.revision, relation, changes);
  if (separation !== undefined) {
    const deleted = undoCommand(undo, { words: `--deleted --prefix --to ${targetRevision}` });
    const own = atTarget
      ? ` The cluster has its own revision ${targetRevision}: for a mistake that was made after the restore or the loss, omit --from.`
      : "";
    if (!isDeletedOnly)
      throw failure(
        `not changed: ${separation}.${own} To bring back the archive's keys of revision ${targetRevision} that are missing now, run: ${deleted}`,
      );
    const diff = relatedCommand(undo, `diff --from-rev ${targetRevision}`, []);
    warnings.push(
      `${separation}.${own} This undo brings back only missing keys, with the archive's values. To list those with other values, use: ${diff}`,
    );
    if (changes.untilRevision > archive.revision) {
      changes.untilRevision = Infinity;
      if (until?.kind !== "latest")
        warnings.push(
          `--until is after the archive's last revision, so keys that were deleted later come back too; to leave them deleted, use --until ${archive.revision}`,
        );
    }
  } else if (isUntilOpen && until !== undefined) {
    const isIdle = archive.revision === undo.current;
    const { kind, reason } = archive.obstacle ?? {};
    changes.untilRevision = isIdle
      ? undo.current
      : await liveRevision(undo, until, "--until", kind === "end" ? advice : `${reason}`);
  }
  const result = resultOf(undo, targetRevision, changes);
  if (relation.kind === "same") {
    const isProven =
      atTarget !== undefined ||
      relation.sharedRevision >= targetRevision ||
      archive.revision === undo.current;
    if (!isProven) warnings.push(`${NOT_PROVEN}: none of its latest writes could be compared`);
    await changes.addAll(history.changes(range, archive.revision, true));
    return result;
  }
  // The cluster's history would add keys that did not exist at the target.
  if (separation !== undefined || result.wantsAllKeys)
    await withinRateLimits({}, () => addMissingKeys(undo, archive, changes));
  else await addChangesAfterGap(undo, archive, changes);
  return { ...result, hasGap: true };
}

/** All changes up to the end of the archive. `isUntilOpen`: it ends before the time of `--until`. */
async function archivedChanges({ until, range, selection, warnings }: Undo, archive: Archive) {
  const given = until?.kind === "revision" ? until.revision : Infinity;
  const changes = new KeyChanges(until === undefined ? 0 : given, selection);
  if (until?.kind === "time") {
    await changes.addAll(archive.changes(range, until, "previous"));
    if (archive.obstacle !== undefined) return { changes, isUntilOpen: true };
    changes.untilRevision = archive.revision;
    warnings.push(...(await archive.warningsAt(until, "--until")));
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
async function addMissingKeys(undo: Undo, archive: Archive, changes: KeyChanges): Promise<void> {
  const present = await clusterSource({ ...undo, revision: 0 });
  for await (const { key, one, other } of pairsByKey(archive, present, undo.range)) {
    if (one === undefined || one.createRevision === other?.createRevision) continue;
    if (changes.keys.has(binaryString(key))) continue;
    changes.add({ kv: { ...one, modRevision: archive.revision }, previous: one, isDeleted: false });
  }
}

async function addChangesAfterGap(undo: Undo, archive: Archive, changes: KeyChanges) {
  const { range, history, warnings } = undo;
  // A compaction may have followed the first reading.
  const oldest = await history.oldest(range.key);
  const unknown = `the changes in revisions ${archive.revision + 1} to ${oldest} are unknown: ${archive.obstacle?.reason}`;
  if (changes.untilRevision === 0 || changes.untilRevision > archive.revision)
    throw failure(
      `${unknown}; try again after the next segment, or with another member's archive. --deleted without --until needs only the state at --to`,
    );
  await changes.addAll(history.changes(range, oldest, true));
  warnings.push(`${unknown}; a key that was deleted again in them is restored, and ${NOT_PROVEN}`);
}

function resultOf(undo: Undo, targetRevision: number, changes: KeyChanges): PrefixHistory {
  const { until, isDeletedOnly, warnings } = undo;
  if (until?.kind === "time" && changes.untilRevision <= targetRevision)
    throw failure(`no write lies between --to, which is revision ${targetRevision}, and --until`);
  const wantsAllKeys = isDeletedOnly && changes.untilRevision === Infinity;
  return { targetRevision, changes, wantsAllKeys, hasGap: false, warnings };
}

function failure(text: string): OperatingError {
  return new OperatingError(text);
}
