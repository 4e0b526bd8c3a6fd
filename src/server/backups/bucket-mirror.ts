// SPDX-License-Identifier: Apache-2.0
//
// Keeps a bucket in step with the backup directory.
//
// There is no queue of uploads: a bucket can be new, emptied or unreachable for days, and an upload
// can succeed although its response is lost. The mirror compares listings instead, in two activities
// that run concurrently, so that a large backup never delays the segments:
//
// - `nextSegment` follows the segments after the newest backup, in Raft order.
// - `nextBackup` uploads the missing backups, newest first. It then *compares* the archives, which
//   deletes expired objects and finds the older segments that the bucket lacks.
//
// For example, the directory has backups at entries 100 and 200 and segments up to 250, and the bucket
// is new. Backup 200 and segments 201 to 250 go first, since they restore the latest state. Backup 100
// and segments 200 down to 101 follow.
//
// Every listing is also a check for files of another log (`BucketContents`). If there is one, nothing
// is deleted, and the member moves to a new timeline. ADR 49 and 55 have the invariants.

import { basename, dirname, join } from "node:path";
import { joinBucketUrl } from "../../base/bucket-url.ts";
import type { Clock } from "../../base/contracts/clock.ts";
import type { Disk } from "../../base/contracts/disk.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { errorCode } from "../../base/system-error.ts";
import { byPosition, oldestKept, type Segment, type TimelineId } from "../../core/archive/index.ts";
import {
  ARCHIVE_NAME,
  archiveDirectory,
  backupTime,
  objectRecordName,
  originRecordName,
  positionInName,
  RECORDS_NAME,
  recordsDirectory,
  type SegmentFile,
  segmentAt,
  uploadName,
} from "../../member/index.ts";
import type * as s3 from "../../platform/s3.ts";
import { BucketError } from "../../platform/s3-error.ts";
import {
  BucketContents,
  type BucketContentsOptions,
  ForeignFile,
  NoQuorum,
} from "./bucket-contents.ts";
import type { BucketPosition } from "./bucket-position.ts";
import { backupsOf, mayUpload, segmentsOf } from "./own-files.ts";

const CALLER = "backups/bucket-mirror.ts";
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
  /** Like `Disk.list`, but unsorted and without blocking, since it is called for each segment. */
  readonly listNames: (directory: string) => Promise<string[]>;
  readonly disk: Disk;
  readonly clock: Clock;
  readonly logger: Logger;
}

type Backups = Awaited<ReturnType<BucketMirror["listBackups"]>>;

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
  #lastBackup = "";
  #forbidsDeletion = false;

  constructor(options: BucketMirrorOptions) {
    this.#options = options;
    this.#contents = new BucketContents(options);
  }

  /** Whether the backups and the recent segments can be of this member's log. Undefined without a quorum. */
  async continues(timeline: TimelineId): Promise<boolean | undefined> {
    try {
      const { stored } = await this.listBackups(timeline);
      const newest = stored.toSorted(byPosition).at(-1);
      const sinceMs = Math.min(newest?.unixMs ?? 0, this.#options.clock.unixMs());
      await this.#listSegments(timeline, stored, sinceMs, () => {});
      return true;
    } catch (error) {
      if (error instanceof NoQuorum) return undefined;
      if (error instanceof ForeignFile) return this.#logForeign(error);
      throw error;
    }
  }

  /** The first new segment. Those before the newest backup at the first call are left to `nextBackup`. */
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

  /** The newest missing backup. Once there is none, applies retention, and returns the missing segments. */
  nextBackup(own: Responsibility): Promise<MissingFile | undefined> {
    return this.#unlessForked(own, async () => {
      const { config, disk } = this.#options;
      const uploaded = this.#lastBackup;
      this.#lastBackup = "";
      const backups = await this.listBackups(own.timeline);
      const { local, stored, hasOrigin } = backups;
      const newest = local.at(-1)?.name ?? "";
      for (const [name, path] of this.#failed) if (!disk.stat(path)) this.#failed.delete(name);
      // A full bucket accepts nothing until retention has run.
      if (this.#failed.size > 0 && this.#freedFor !== newest) {
        await this.#compare(own, backups);
        this.#freedFor = newest;
      }
      const name = originRecordName(own.timeline);
      const origin = {
        path: join(recordsDirectory(config.directory), name),
        name: `${RECORDS_NAME}/${name}`,
      };
      const storedNames = new Set(stored.map((each) => each.name));
      const missing = local.filter(
        (each) => this.#isToUpload(own, each, each.name) && !storedNames.has(each.name),
      );
      const oldest = oldestKept([...attributed(stored), ...missing], config.keep);
      const next =
        !hasOrigin && disk.stat(origin.path) !== undefined
          ? origin
          : missing.findLast((each) => oldest === undefined || byPosition(each, oldest) >= 0);
      if (next?.name === uploaded)
        throw new Error(`the bucket does not list the uploaded ${uploaded}`);
      if (next !== undefined) return next;
      if (uploaded !== "" || this.#backlog.length === 0) await this.#compare(own, backups);
      return this.#backlog.at(-1);
    });
  }

  async upload({ path, name, record }: MissingFile): Promise<void> {
    const { config, s3, known, position, logger } = this.#options;
    const url = joinBucketUrl(config.bucket, name);
    known.add(record === undefined ? [name] : [name, record]);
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
    const [segment, backup] = [segmentAt(name), positionInName(name)];
    if (segment !== undefined) {
      this.#meanwhile?.push(segment);
      return position.uploadedSegment(segment);
    }
    this.#lastBackup = name;
    if (backup === undefined) return;
    position.uploadedBackup({ ...backup, unixMs: backupTime(name) ?? 0 });
    logger.log("info", CALLER, "uploaded a backup", { url });
  }

  /** The timeline's backups in the directory, oldest first, and this member's complete ones in the bucket. */
  async listBackups(timeline: TimelineId) {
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
    const writers = new Map(local.map(({ name, memberId }) => [name, memberId]));
    const names = local.flatMap(({ name, record }) => (record ? [name, record] : [name]));
    const listed = await this.#contents.backups(timeline, names);
    const records = new Set(listed.records.map(({ name }) => name));
    return {
      ...listed,
      local: local.map((each) =>
        records.has(each.record ?? "") ? { ...each, record: undefined } : each,
      ),
      stored: listed.backups
        .filter(({ isTruncated }) => !isTruncated)
        .map((each) => ({ ...each, memberId: each.memberId ?? writers.get(each.name) })),
    };
  }

  async #follow({ timeline }: Responsibility) {
    const { config, disk, clock } = this.#options;
    const index = backupsOf(disk, config.directory, timeline).at(-1)?.record.index ?? 0;
    const local = segmentsOf(disk, config.directory, timeline);
    const pending = local.filter(({ lastIndex }) => lastIndex >= index);
    const missing = new Set(pending.map(({ path }) => basename(path)));
    await this.#listSegments(timeline, [], earliestMs(pending, clock.unixMs()), ({ path }) =>
      missing.delete(basename(path)),
    );
    const names = local.map(({ path }) => basename(path));
    return { timeline, done: new Set(names.filter((name) => !missing.has(name))) };
  }

  /** Deletes expired objects, finds the missing segments, and measures what the bucket can restore. */
  async #compare(own: Responsibility, { stored, backups, records, unknownCount }: Backups) {
    const { config, disk, s3, clock, position, known, logger } = this.#options;
    const newest = stored.toSorted(byPosition).at(-1);
    const oldest = oldestKept(attributed(stored), config.keep);
    const mayDelete =
      oldest !== undefined && (!this.#forbidsDeletion || (await this.#delete([PROBE_NAME])));
    const local = segmentsOf(disk, config.directory, own.timeline).filter(
      (segment) => segment.lastIndex >= (oldest?.index ?? 0),
    );
    const missing = new Map(local.map((segment) => [basename(segment.path), segment]));
    const [expired, later]: [string[], SegmentFile[]] = [[], []];
    this.#meanwhile = later;
    // Without deletions, a listing need not go further back than the directory does.
    const sinceMs = mayDelete
      ? 0
      : earliestMs(local, Math.min(newest?.unixMs ?? Infinity, clock.unixMs()));
    await this.#listSegments(own.timeline, stored, sinceMs, (segment) => {
      missing.delete(basename(segment.path));
      if (segment.lastIndex > (newest?.index ?? 0) && later.length < DELETES_MAX)
        later.push(segment);
      if (segment.lastIndex < (oldest?.index ?? 0) && expired.length < DELETES_MAX)
        expired.push(segment.path);
    }).finally(() => {
      this.#meanwhile = undefined;
    });
    position.listed(newest, later);
    for (const { path } of later) missing.delete(basename(path));
    this.#backlog = [...missing.values()]
      .filter((segment) => this.#isToUpload(own, segment, segment.path))
      .filter(
        ({ path }) =>
          this.#followed?.timeline !== own.timeline || this.#followed.done.has(basename(path)),
      )
      .map(missingSegment);
    if (!mayDelete) return;
    known.forgetUnused();
    const isExpired = (file: (typeof records)[number] | (typeof backups)[number]) =>
      byPosition(file, oldest) < 0;
    const [oldBackups, oldRecords] = [backups.filter(isExpired), records.filter(isExpired)];
    if (
      !(await this.#delete([...[...oldBackups, ...oldRecords].map(({ name }) => name), ...expired]))
    )
      return;
    // Some servers list unfinished uploads only by their exact key. A record precedes each upload.
    for (const { backup } of oldRecords.filter(
      (each) => !backups.some(({ name }) => name === each.backup),
    ))
      await s3.abortUploads(joinBucketUrl(config.bucket, backup), Infinity);
    const isOwn = (key: string): boolean => key.includes(`-${own.timeline}-`);
    await s3.abortUploads(joinBucketUrl(config.bucket, ""), clock.unixMs() - ABANDONED_MS, isOwn);
    if (unknownCount > 0 && oldBackups.length > 0) {
      const text = "keeping backups in the bucket that this member cannot show to be its cluster's";
      logger.log("info", CALLER, text, { backups: unknownCount });
    }
    if (expired.length === DELETES_MAX)
      await this.#compare(own, await this.listBackups(own.timeline));
  }

  async #listSegments(
    timeline: TimelineId,
    stored: Backups["stored"],
    sinceMs: number,
    take: (segment: SegmentFile) => void,
  ): Promise<void> {
    const { config, listNames, memberId } = this.#options;
    const local = new Set(await listNames(archiveDirectory(config.directory)));
    const ownFrom = stored.reduce(
      (first, each) => (each.memberId === memberId ? Math.min(first, each.index) : first),
      Infinity,
    );
    for await (const page of this.#contents.segments(timeline, sinceMs, local, ownFrom))
      for (const segment of page) take(segment);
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

/** Backups of earlier releases do not name their member, and so do not count towards `--backup-keep`. */
function attributed(stored: Backups["stored"]) {
  return stored.flatMap(({ memberId, ...rest }) =>
    memberId === undefined ? [] : { ...rest, memberId },
  );
}

function earliestMs(segments: readonly Segment[], atMostMs: number): number {
  return segments.reduce((earliest, { unixMs }) => Math.min(earliest, unixMs), atMostMs);
}

function missingSegment({ path }: SegmentFile): MissingFile {
  return { path, name: `${ARCHIVE_NAME}/${basename(path)}` };
}
