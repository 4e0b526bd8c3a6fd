// SPDX-License-Identifier: Apache-2.0
//
// Keeps a bucket in step with the backup directory.
//
// There is no queue of uploads: a bucket can be new, emptied or unreachable for days, and an upload
// can succeed although its response is lost. The mirror compares listings instead, in two activities
// that run concurrently, so that a large backup never delays the segments:
//
// - `nextSegment` follows the segments after the newest backup, in Raft order.
// - `reconcile` uploads the missing backups, newest first. It then *compares* the archives, which
//   finds the older segments that the bucket lacks, and deletes what `planBucket` calls expired.
//   `MirrorState` names its states.
//
// For example, the directory has backups at entries 100 and 200 and segments up to 250, and the bucket
// is new. Backup 200 and segments 201 to 250 go first, since they restore the latest state. Backup 100
// and segments 200 down to 101 follow.
//
// Every listing is also a check for files of another log (`BucketContents`). If there is one, nothing
// is deleted, and the member moves to a new timeline. ADR 48 and 49 have the invariants.

import { basename, dirname, join } from "node:path";
import { joinBucketUrl } from "../../base/bucket-url.ts";
import type { Clock } from "../../base/contracts/clock.ts";
import type { Disk } from "../../base/contracts/disk.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { errorCode } from "../../base/system-error.ts";
import {
  type BucketPlan,
  byPosition,
  EMPTY_GENERATION,
  generationOf,
  keepsSegment,
  latestMeansOthers,
  mirrorState,
  planBucket,
  type Segment,
  type TimelineId,
  type TimelineSpans,
} from "../../core/archive/index.ts";
import { branchPointRecordName, type RecordedBranchPoint } from "../../member/index.ts";
import type * as s3 from "../../platform/s3.ts";
import { BucketError } from "../../platform/s3-error.ts";
import {
  ARCHIVE_NAME,
  archiveDirectory,
  contradictionIn,
  objectRecordName,
  positionInName,
  RECORDS_NAME,
  recordsDirectory,
  type SegmentFile,
  segmentAt,
  uploadName,
} from "../files/index.ts";
import {
  BucketContents,
  type BucketContentsOptions,
  backupIn,
  ForeignFile,
  NoQuorum,
} from "./bucket-contents.ts";
import type { BucketPosition } from "./bucket-position.ts";
import { backupsOf, mayUpload, segmentsOf } from "./own-files.ts";

const CALLER = "save/bucket-mirror.ts";
const DELETES_IN_FLIGHT = 8;
/** The segments that one comparison deletes; it is repeated for the others. */
const DELETES_MAX = 20_000;
/** No upload takes this long, so its member has crashed. */
const ABANDONED_MS = 24 * 3_600_000;
/** No object has this name. Deleting it shows whether the bucket still forbids deletion. */
const PROBE_NAME = `${RECORDS_NAME}/deletion-probe`;

/** A file, and the name of its object below the bucket's prefix. */
export interface MissingFile {
  readonly path: string;
  readonly name: string;
  /** The name of the empty object that describes a backup. */
  readonly record?: string | undefined;
}

/** The files that a member uploads. */
export interface Responsibility {
  readonly timeline: TimelineId;
  readonly branchPoint: RecordedBranchPoint | undefined;
  /** In a shared directory, these members upload their files themselves. */
  readonly otherMemberIds: readonly bigint[];
}

export interface BucketMirrorOptions extends BucketContentsOptions {
  readonly s3: Pick<
    typeof s3,
    "listPages" | "uploadFile" | "createEmpty" | "deleteObject" | "abortUploads"
  >;
  readonly position: BucketPosition;
  /** Called instead of any deletion if the timeline has a file of another log. */
  readonly forked: (timeline: TimelineId) => void;
  /** Reports whether a restore of the latest state would be refused, or use another timeline. */
  readonly ambiguous: (isAmbiguous: boolean) => void;
  readonly disk: Disk;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Blocks on the disk. */
export class BucketMirror {
  readonly #options: BucketMirrorOptions;
  readonly #contents: BucketContents;
  /** The names in the directory's archive that `nextSegment` has dealt with. */
  #followed: { readonly timeline: TimelineId; done: Set<string> } | undefined;
  /** The segments that the last comparison has found missing. */
  #backlog: MissingFile[] = [];
  /** The segments that were uploaded while a comparison runs, which its listing may lack. */
  #meanwhile: SegmentFile[] | undefined;
  /** The uploads whose last attempt has failed, though it may have created the object, with their paths. */
  readonly #failed = new Map<string, string>();
  /** The newest backup in the directory when retention last ran because of a failed upload. */
  #freedFor = "";
  /** The backup or branch point that was uploaded since the last listing, which the next one must show. */
  #lastBackup = "";
  #forbidsDeletion = false;

  constructor(options: BucketMirrorOptions) {
    this.#options = options;
    this.#contents = new BucketContents(options);
  }

  /** Whether the backups and the recent segments can be of this member's log. Undefined without a quorum. */
  async continues(timeline: TimelineId): Promise<boolean | undefined> {
    try {
      const { backups } = await this.#listBackups(timeline);
      const newest = backups.toSorted(byPosition).at(-1);
      const sinceMs = Math.min(newest?.unixMs ?? 0, this.#options.clock.unixMs());
      for await (const _checked of this.#contents.segments(timeline, sinceMs));
      return true;
    } catch (error) {
      if (error instanceof NoQuorum) return undefined;
      if (error instanceof ForeignFile) return this.#logForeign(error);
      throw error;
    }
  }

  /** The first new segment. Those before the newest backup at the first call are left to `reconcile`. */
  nextSegment(own: Responsibility): Promise<MissingFile | undefined> {
    return this.#unlessForked(own, async () => {
      const { config, listNames } = this.#options;
      if (this.#followed?.timeline !== own.timeline) this.#followed = await this.#follow(own);
      const followed = this.#followed;
      const directory = archiveDirectory(config.directory);
      const names = await listNames(directory);
      followed.done = new Set(names.filter((name) => followed.done.has(name)));
      let first: SegmentFile | undefined;
      for (const name of names.filter((each) => !followed.done.has(each))) {
        const segment = segmentAt(join(directory, name));
        if (segment === undefined || !this.#isToUpload(own, segment, name)) followed.done.add(name);
        else if (segment.firstIndex < (first?.firstIndex ?? Infinity)) first = segment;
      }
      return first && missingSegment(first);
    });
  }

  /** Deletes the expired objects if that is due, and returns the next backup or older segment to upload. */
  reconcile(own: Responsibility): Promise<MissingFile | undefined> {
    return this.#unlessForked(own, async () => {
      const { disk } = this.#options;
      const uploaded = this.#lastBackup;
      this.#lastBackup = "";
      const { next, newest, hasBranchPoint, plan, spans } = await this.#nextBackup(own);
      if (next?.name === uploaded)
        throw new Error(`the bucket does not list the uploaded ${uploaded}`);
      for (const [name, path] of this.#failed) if (!disk.stat(path)) this.#failed.delete(name);
      const state = mirrorState({
        hasNewFailure: this.#failed.size > 0 && this.#freedFor !== newest,
        lacksBackup: next !== undefined,
        hasCurrentBacklog: this.#backlog.length > 0 && uploaded === "",
      });
      if (state === "uploading") return next;
      if (state === "backfilling") return this.#backlog.at(-1);
      await this.#applyRetention(hasBranchPoint ? withBranchPoint(own) : own, plan, spans);
      if (state === "mayBeFull") this.#freedFor = newest;
      return next ?? this.#backlog.at(-1);
    });
  }

  async upload({ path, name, record }: MissingFile): Promise<void> {
    const { config, s3, position, logger } = this.#options;
    const url = joinBucketUrl(config.bucket, name);
    // Some buckets forbid replacing an object.
    const create = async (key: string, put: (url: string) => Promise<void>): Promise<void> => {
      const target = joinBucketUrl(config.bucket, key);
      if (!(this.#failed.has(name) && (await this.#exists(target)))) await put(target);
    };
    try {
      if (record !== undefined) await create(record, s3.createEmpty);
      await create(name, (target) => s3.uploadFile(path, target));
    } catch (error) {
      // Retention or the backup command may have removed the file.
      if (errorCode(error) === "ENOENT") return this.#forget(name);
      this.#failed.set(name, path);
      throw error;
    }
    this.#forget(name);
    const [segment, backup] = [segmentAt(name), backupIn(name)];
    if (segment !== undefined) {
      this.#meanwhile?.push(segment);
      return position.uploadedSegment(segment);
    }
    this.#lastBackup = name;
    if (backup === undefined) return;
    position.uploadedBackup(backup);
    logger.log("info", CALLER, "uploaded a backup", { url });
  }

  /** Only lists and plans. `next` is a missing branch point or mark, or the newest missing backup. */
  async #nextBackup(own: Responsibility) {
    const { config, disk } = this.#options;
    const { local, hasBranchPoint, marks, spans, ...stored } = await this.#listBackups(
      own.timeline,
    );
    const plan = planBucket({
      ...stored,
      local: local.filter((each) => this.#isToUpload(own, each, each.name)),
      keep: config.keep,
      intervalMs: config.intervalMs,
    });
    const records = recordsDirectory(config.directory);
    const name = disk
      .list(records)
      .find((each) =>
        each === branchPointRecordName(own.timeline)
          ? !hasBranchPoint
          : contradictionIn(each) !== undefined && !marks.has(each),
      );
    const next: MissingFile | undefined =
      name === undefined
        ? plan.upload
        : { path: join(records, name), name: `${RECORDS_NAME}/${name}` };
    return { next, newest: local.at(-1)?.name ?? "", hasBranchPoint, plan, spans };
  }

  /** The timeline's backups in the directory, oldest first, and in the bucket. */
  async #listBackups(timeline: TimelineId) {
    const { config, disk } = this.#options;
    const local = backupsOf(disk, config.directory, timeline).map((backup) => {
      const { memberId, fingerprint, bytes } = backup.record;
      const name = uploadName(disk, config.directory, backup);
      const record =
        fingerprint === undefined
          ? undefined
          : `${RECORDS_NAME}/${objectRecordName({ backup: name, memberId, fingerprint, bytes })}`;
      const [path, index] = [join(config.directory, backup.name), positionInName(name)?.index ?? 0];
      return { path, name, record, timeline, memberId, index, unixMs: backup.unixMs };
    });
    const writers = new Map<string, bigint>();
    for (const { name, record = name, memberId } of local)
      writers.set(name, memberId).set(record, memberId);
    const listed = await this.#contents.backups(timeline, writers);
    const records = new Set(listed.records.map(({ name }) => name));
    return {
      ...listed,
      local: local.map((each) =>
        records.has(each.record ?? "") ? { ...each, record: undefined } : each,
      ),
    };
  }

  async #follow({ timeline }: Responsibility) {
    const { config, disk, clock } = this.#options;
    const index = backupsOf(disk, config.directory, timeline).at(-1)?.record.index ?? 0;
    const local = segmentsOf(disk, config.directory, timeline);
    const pending = local.filter(({ lastIndex }) => lastIndex >= index);
    const missing = new Set(pending.map(({ path }) => basename(path)));
    for await (const page of this.#contents.segments(timeline, earliestMs(pending, clock.unixMs())))
      for (const { path } of page) missing.delete(basename(path));
    const names = local.map(({ path }) => basename(path));
    return { timeline, done: new Set(names.filter((name) => !missing.has(name))) };
  }

  /** Deletes the expired objects, once the comparison has shown that no segment is of another log. */
  async #applyRetention(
    own: Responsibility,
    plan: BucketPlan,
    spans: TimelineSpans,
  ): Promise<void> {
    const { config, s3, clock, ambiguous } = this.#options;
    if (this.#forbidsDeletion) await this.#delete([PROBE_NAME]);
    const backups = [...plan.expired];
    let segments: string[];
    do {
      segments = await this.#compare(own, plan, spans);
      const timelines = spans.list(own.branchPoint ? [own.branchPoint] : []);
      ambiguous(latestMeansOthers(timelines, own.timeline, clock.unixMs()));
      if (plan.oldest === undefined || this.#forbidsDeletion) return;
      if (!(await this.#delete([...backups.splice(0), ...segments]))) return;
    } while (segments.length === DELETES_MAX);
    // Some servers list unfinished uploads only by their exact key.
    for (const name of plan.unfinished)
      await s3.abortUploads(joinBucketUrl(config.bucket, name), Infinity);
    const isOwn = (key: string): boolean => key.includes(`-${own.timeline}-`);
    await s3.abortUploads(joinBucketUrl(config.bucket, ""), clock.unixMs() - ABANDONED_MS, isOwn);
  }

  /** Queues the missing segments, and measures what the bucket can restore. Returns the expired ones. */
  async #compare(own: Responsibility, plan: BucketPlan, spans: TimelineSpans): Promise<string[]> {
    const { config, disk, clock, position } = this.#options;
    const { newest } = plan;
    const local = segmentsOf(disk, config.directory, own.timeline).filter((segment) =>
      keepsSegment(plan, segment),
    );
    const missing = new Map(local.map((segment) => [basename(segment.path), segment]));
    const expired: string[] = [];
    const later: SegmentFile[] = [];
    // Without deletions the bucket grows, and a listing need not go further back than the directory.
    const sinceMs = this.#forbidsDeletion
      ? earliestMs(local, Math.min(newest?.unixMs ?? Infinity, clock.unixMs()))
      : 0;
    this.#meanwhile = later;
    try {
      for await (const page of this.#contents.segments(own.timeline, sinceMs, spans)) {
        for (const segment of page) {
          missing.delete(basename(segment.path));
          if (segment.lastIndex > (newest?.index ?? 0) && later.length < DELETES_MAX)
            later.push(segment);
          if (!keepsSegment(plan, segment) && expired.length < DELETES_MAX)
            expired.push(segment.path);
        }
      }
    } finally {
      this.#meanwhile = undefined;
    }
    position.listed(newest, later);
    for (const { path } of later) missing.delete(basename(path));
    const followed = this.#followed?.timeline === own.timeline ? this.#followed : undefined;
    this.#backlog = [...missing.values()]
      .filter((segment) => this.#isToUpload(own, segment, segment.path))
      .filter(({ path }) => followed?.done.has(basename(path)) ?? true)
      .map(missingSegment);
    return expired;
  }

  /** False if the bucket forbids it. */
  async #delete(names: readonly string[]): Promise<boolean> {
    const { config, s3, logger } = this.#options;
    const remove = (name: string) => s3.deleteObject(joinBucketUrl(config.bucket, name));
    try {
      for (let at = 0; at < names.length; at += DELETES_IN_FLIGHT)
        await Promise.all(names.slice(at, at + DELETES_IN_FLIGHT).map(remove));
      this.#forbidsDeletion = false;
    } catch (error) {
      if (!(error instanceof BucketError && error.isRejected)) throw error;
      const text = "the bucket forbids deleting old backups; expire them with a lifecycle rule";
      logger.log("warn", CALLER, text, { error: error.message });
      this.#forbidsDeletion = true;
    }
    return !this.#forbidsDeletion;
  }

  async #exists(url: string): Promise<boolean> {
    for await (const page of this.#options.s3.listPages(dirname(url), { prefix: basename(url) }))
      if (page.length > 0) return true;
    return false;
  }

  /** An upload has ended, or its file is gone. */
  #forget(name: string): void {
    this.#failed.delete(name);
    if (this.#backlog.at(-1)?.name === name) this.#backlog.pop();
    if (name.startsWith(ARCHIVE_NAME)) this.#followed?.done.add(basename(name));
  }

  #isToUpload(own: Responsibility, file: Pick<Segment, "timeline" | "memberId">, name: string) {
    const isOwn = file.timeline === own.timeline && !own.otherMemberIds.includes(file.memberId);
    return isOwn && mayUpload(this.#options.config, name);
  }

  async #unlessForked<T>({ timeline }: Responsibility, work: () => Promise<T>) {
    try {
      return await work();
    } catch (error) {
      if (!(error instanceof ForeignFile)) throw error;
      this.#logForeign(error);
      this.#backlog = [];
      this.#options.position.listed(undefined, []);
      this.#options.forked(timeline);
      return undefined;
    }
  }

  #logForeign({ message: name }: ForeignFile): false {
    const { config, logger } = this.#options;
    const url = joinBucketUrl(config.bucket, name);
    logger.log("warn", CALLER, "the bucket has a file of another Raft log", { url });
    return false;
  }
}

/**
 * A member that has joined lacks the branch point, and may not read its record in the bucket. For a cluster that
 * began empty, it assumes that no other was there before; the founding members report if one was.
 */
function withBranchPoint(own: Responsibility): Responsibility {
  const { timeline, branchPoint } = own;
  if (branchPoint !== undefined || generationOf(timeline) !== EMPTY_GENERATION) return own;
  const start = { index: 0, revision: 1, unixMs: 0 };
  return { ...own, branchPoint: { cause: "bootstrapped", timeline, parent: undefined, ...start } };
}

function earliestMs(segments: readonly Segment[], atMostMs: number): number {
  return segments.reduce((earliest, { unixMs }) => Math.min(earliest, unixMs), atMostMs);
}

function missingSegment({ path }: SegmentFile): MissingFile {
  return { path, name: `${ARCHIVE_NAME}/${basename(path)}` };
}
