// SPDX-License-Identifier: Apache-2.0
//
// Reads what has happened to a prefix since a point. Unlike a list of changes, it must begin exactly at that
// point, and it refuses a gap that may hide a part of the mistake.

import { binaryString } from "../../base/binary-string.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { withinRateLimits } from "../../client/index.ts";
import type { ArchiveReader } from "../history/archive.ts";
import { covers, endOfArchive, isBefore, type ListedArchive } from "../history/archive-choice.ts";
import { clusterSource } from "../history/cluster-source.ts";
import {
  type Claim,
  catalogOf,
  type Extent,
  type Gap,
  type HistoryReader,
  type HistorySources,
  type Replay,
  readHistory,
  TWO_HISTORIES,
} from "../history/joined-history.ts";
import { pairsByKey } from "../history/key-source.ts";
import { isReadable } from "../history/past.ts";
import { relationAt, relationOf } from "../history/same-history.ts";
import type { ArchiveSource } from "../read/choose-timeline.ts";
import type { KeyEvent } from "../read/key-event.ts";
import { absenceText, pointText, type Target } from "../read/target.ts";
import { KeyChanges } from "./key-changes.ts";
import { callOptions, type PeriodUndo } from "./undo-request.ts";

const LATEST = { kind: "latest" } as const;

export interface Period {
  readonly targetRevision: number;
  readonly changes: KeyChanges;
  /** Whether the changes of some revisions are unknown. */
  readonly hasGap: boolean;
  /** Why writing the plan may do harm. A preview shows the plan anyway. */
  readonly doubts: readonly string[];
}

/** The revisions that a flag's value can mean: several if every member was behind at that time. */
interface LivePoint {
  readonly target: Target;
  readonly flag: string;
  readonly revision: number;
  readonly latest: number;
}

export async function readPeriod(undo: PeriodUndo, sources: HistorySources): Promise<Period> {
  const period = await new PeriodReader(undo, sources, true).read();
  return period.isOvertaken ? new PeriodReader(undo, sources, false).read() : period;
}

class PeriodReader implements HistoryReader, Period {
  readonly range: PeriodUndo["range"];
  readonly changes: KeyChanges;
  readonly doubts: string[] = [];
  targetRevision = 0;
  hasGap = false;
  /** Whether a compaction during the replay has removed changes that only the next segment has. */
  isOvertaken = false;
  readonly #undo: PeriodUndo;
  readonly #sources: HistorySources;
  readonly #mayRepeat: boolean;
  /** The ends of the period that the cluster has resolved. */
  readonly #points: LivePoint[] = [];
  /** What to do if the cluster's history lacks one of them. */
  #advice = "set --from to a backup directory with an archive";
  #isUntilArchived = true;
  #hasOwnTarget = false;

  constructor(undo: PeriodUndo, sources: HistorySources, mayRepeat: boolean) {
    const { until, range, selection } = undo;
    const given = until?.kind === "revision" ? until.revision : Infinity;
    this.changes = new KeyChanges(until === undefined ? 0 : given, selection);
    this.range = range;
    this.#undo = undo;
    this.#sources = sources;
    this.#mayRepeat = mayRepeat;
  }

  async read(): Promise<this> {
    await readHistory(this.#sources, this);
    for (const point of this.#points) requireExact(this.changes, point);
    if (this.#undo.until?.kind === "time" && this.changes.untilRevision <= this.targetRevision)
      throw new OperatingError(
        `no write lies between --to, which is revision ${this.targetRevision}, and --until`,
      );
    return this;
  }

  needsCompacted(listed: ListedArchive, extent: Extent): boolean {
    const { target, until, isDeletedOnly } = this.#undo;
    const isCovered = catalogOf(listed, extent).bases.some((base) => covers(base, target));
    if (isDeletedOnly && until?.kind === "latest" && isCovered) return false;
    return !isLive(target, extent);
  }

  async begin(extent: Extent): Promise<number | Replay> {
    const { target } = this.#undo;
    const { listed } = extent;
    if (listed === undefined) return this.#beginInCluster(extent);
    const catalog = catalogOf(listed, extent);
    const source = { catalog, target, identities: listed.identities };
    if (listed.timeline === "") this.doubts.push(...otherMeanings(source, "--deleted "));
    this.#advice = adviceOf(source);
    // The archive has the more precise times. If neither has the target, the archive explains why.
    const isArchived =
      catalog.bases.some((base) => covers(base, target)) ||
      (!isLive(target, extent) && catalog.bases.some(({ window }) => !isBefore(window, target)));
    if (isArchived) return (archive) => this.#replay(archive, source, extent);
    const revision = await this.#beginInCluster(extent);
    await this.#checkUnusedArchive(source, extent);
    return revision;
  }

  add(events: readonly KeyEvent[]): void {
    for (const event of events) this.changes.add(event);
  }

  async resume(archive: ArchiveReader, gap: Gap | undefined, extent: Extent) {
    const isSeparate = gap !== undefined && gap.kind !== "compacted";
    if (isSeparate) this.#acceptSeparation(gap, archive.revision);
    else if (!this.#isUntilArchived) await this.#untilAfter(archive, extent);
    if (gap === undefined) return archive.revision;
    // The cluster's history would add keys that did not exist at the target.
    if (isSeparate || wantsAllKeys(this.#undo, this.changes)) {
      this.hasGap = true;
      await withinRateLimits({}, () => this.#addMissingKeys(archive));
      return undefined;
    }
    // Changes since the command's start are no part of the mistake, and the plan keeps them.
    if (archive.revision >= extent.startRevision) return undefined;
    this.isOvertaken = this.#mayRepeat && !extent.hasWaited && archive.obstacle?.kind === "end";
    if (this.isOvertaken) return undefined;
    this.#acceptCompaction(gap, archive);
    return gap.oldest;
  }

  async #beginInCluster({ oldest, current }: Extent): Promise<number> {
    const { target, until } = this.#undo;
    const { cluster } = this.#sources;
    const revision = await this.#revisionOf(target, "--to", this.#advice);
    if (revision > current)
      throw new OperatingError(`revision ${revision} is after the current one, ${current}`);
    if (revision < oldest)
      throw new OperatingError(
        `revision ${revision} has been compacted; the oldest one available is ${oldest}; ${this.#advice}`,
      );
    if (!(await isReadable(cluster.client, this.range.key, revision, callOptions(cluster))))
      throw new OperatingError(
        `revision ${revision} has been compacted, or a restore has skipped it; to bring back the keys that a restore ` +
          "has lost, use --deleted with --from and the earlier --timeline",
      );
    if (until) this.changes.untilRevision = await this.#revisionOf(until, "--until", this.#advice);
    this.targetRevision = revision;
    return revision;
  }

  async #revisionOf(target: Target, flag: string, advice: string): Promise<number> {
    if (target.kind !== "time") return target.kind === "latest" ? Infinity : target.revision;
    const { cluster, listed } = this.#sources;
    const other = `${flag} REVISION${listed ? `; ${advice}` : " or --from BACKUP_DIRECTORY"}`;
    const point = { target, flag, ...(await cluster.times.revisionsAt(target.unixMs, other)) };
    this.#points.push(point);
    return point.revision;
  }

  /** The undo needs only the cluster's history, but the user may have taken the target from another one. */
  async #checkUnusedArchive(source: ArchiveSource, extent: Extent): Promise<void> {
    const { cluster, withArchive, reporter } = this.#sources;
    const end = endOfArchive(source.catalog)?.revision;
    if (end === undefined) return;
    const relation = await withArchive(async (archive) => {
      await this.#open(archive, { ...source, target: LATEST }, extent);
      return relationOf(archive, end, { ...cluster, range: this.range }, extent);
    });
    if (relation.kind !== "different") return;
    const problem = `${TWO_HISTORIES}: ${relation.evidence}. The archive lacks revision ${this.targetRevision}`;
    const lost = `To bring back the keys that the archive has last, run: ${this.#undo.commands.undoDeleted(end)}`;
    if (this.targetRevision <= end)
      throw new OperatingError(`${problem}; omit --from to use the cluster's. ${lost}`);
    reporter.note(`${problem}, so this undo uses only the cluster's history. ${lost}`);
  }

  async #open(archive: ArchiveReader, source: ArchiveSource, extent: Extent): Promise<void> {
    try {
      for (const text of (await archive.open(source)).notices) this.#sources.reporter.note(text);
    } catch (cause) {
      if (!isLive(this.#undo.target, extent) || !(cause instanceof OperatingError)) throw cause;
      const advice = "if the revision is from this cluster's present history, omit --from";
      throw new OperatingError(`${cause.message}; ${advice}`, { cause });
    }
  }

  async #replay(archive: ArchiveReader, source: ArchiveSource, extent: Extent): Promise<Claim> {
    const { target, until, range, isDeletedOnly } = this.#undo;
    const readTo = async (end: Target): Promise<boolean> => {
      for await (const events of archive.changes(range, end, "previous")) this.add(events);
      return archive.obstacle === undefined;
    };
    await this.#open(archive, source, extent);
    await archive.requireExact(target, "--to", this.#undo);
    this.targetRevision = archive.revision;
    const known = await relationAt(archive, { ...this.#sources.cluster, range }, extent);
    this.#hasOwnTarget = known !== undefined;
    if (until?.kind === "time") this.#isUntilArchived = await readTo(until);
    if (until?.kind === "time" && this.#isUntilArchived) {
      this.changes.untilRevision = archive.revision;
      await archive.requireExact(until, "--until", this.#undo);
    }
    if (this.#isUntilArchived) await readTo(LATEST);
    const lastRevision = this.changes.untilRevision || Infinity;
    return { range, lastRevision, isOfMissingKeys: isDeletedOnly, known };
  }

  /** Takes the end of the mistake from the cluster, since the archive ends before its time. */
  async #untilAfter({ revision, obstacle }: ArchiveReader, { current }: Extent): Promise<void> {
    const advice = obstacle?.kind === "end" ? this.#advice : `${obstacle?.reason}`;
    const { until = LATEST } = this.#undo;
    this.changes.untilRevision =
      revision < current ? await this.#revisionOf(until, "--until", advice) : current;
  }

  /** Across two histories, only missing keys can come back. */
  #acceptSeparation(gap: Gap, archivedRevision: number): void {
    const { isDeletedOnly, until, commands } = this.#undo;
    const { targetRevision, changes } = this;
    const own = this.#hasOwnTarget
      ? ` The cluster has its own revision ${targetRevision}: for a mistake that was made after the restore or the loss, omit --from.`
      : "";
    if (!isDeletedOnly)
      throw new OperatingError(
        `not changed: ${gap.text}.${own} To bring back the archive's keys of revision ${targetRevision} that are missing now, run: ${commands.undoDeleted(targetRevision)}`,
      );
    this.#sources.reporter.note(
      `${gap.text}.${own} This undo brings back only missing keys, with the archive's values. To list those with other values, use: ${commands.diffFrom(targetRevision)}`,
    );
    if (changes.untilRevision <= archivedRevision) return;
    changes.untilRevision = Infinity;
    if (until?.kind !== "latest")
      this.doubts.push(
        `--until is after the archive's last revision, so keys that were deleted later would come back too; to leave them deleted, use --until ${archivedRevision}, and to bring them back, omit --until`,
      );
  }

  /** Only a mistake that has ended before the unknown revisions can be reverted. */
  #acceptCompaction(gap: Gap, { revision, obstacle }: ArchiveReader): void {
    const { isDeletedOnly, commands } = this.#undo;
    const unknown = `${gap.text} are unknown: ${obstacle?.reason}`;
    if ((this.changes.untilRevision || Infinity) > revision)
      throw new OperatingError(
        `${unknown}; try again after the next segment, or with another member's archive. --deleted without --until needs only the state at --to`,
      );
    this.hasGap = true;
    const problem = `${unknown}; a key that was deleted on purpose in them would come back`;
    if (isDeletedOnly) this.#sources.reporter.note(problem);
    else
      this.doubts.push(
        `${problem}. To bring back all missing keys, run: ${commands.undoDeleted(this.targetRevision)}`,
      );
  }

  /** Adds the keys that the archive has unchanged since the target, and that the cluster has lost or replaced. */
  async #addMissingKeys(archive: ArchiveReader): Promise<void> {
    const { range, changes } = this;
    const present = await clusterSource({ ...this.#sources.cluster, range, revision: 0 });
    for await (const { key, one, other } of pairsByKey(archive, present, range)) {
      if (one === undefined || one.createRevision === other?.createRevision) continue;
      const kv = { ...one, modRevision: archive.revision };
      if (!changes.keys.has(binaryString(key)))
        changes.add({ kv, previous: one, isDeleted: false });
    }
  }
}

/** Whether every missing key comes back, so that it does not matter when it was deleted. */
export function wantsAllKeys(
  { isDeletedOnly }: Pick<PeriodUndo, "isDeletedOnly">,
  { untilRevision }: KeyChanges,
): boolean {
  return isDeletedOnly && untilRevision === Infinity;
}

function isLive(target: Target, { oldest }: Extent): boolean {
  return target.kind === "revision" && target.revision >= oldest;
}

function adviceOf({ catalog }: ArchiveSource): string {
  const end = endOfArchive(catalog);
  const extent = `${catalog.location} ${end ? `ends at ${pointText(end)}` : "has no backup yet"}`;
  return catalog.segments.some((each) => each.timeline === catalog.timeline)
    ? `${extent}: try again after the next segment (--archive-interval), or with another member's directory; if no segment follows, as after a restore, use that revision`
    : `${extent}, and has no segments: try again after the next one if the members have --archive, else load the keys from a backup`;
}

/** @throws {OperatingError} if it matters to a selected key which revision the point means */
function requireExact({ keys }: KeyChanges, point: LivePoint): void {
  const { target, flag, revision: lowest, latest } = point;
  if (latest <= lowest) return;
  for (const { isSelected, firstRevision, revision } of keys.values())
    if (isSelected && firstRevision <= latest && revision > lowest)
      throw new OperatingError(absenceText(target, lowest, latest, flag));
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
