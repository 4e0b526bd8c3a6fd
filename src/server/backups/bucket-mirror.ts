// SPDX-License-Identifier: Apache-2.0

import { readdir } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { joinBucketUrl } from "../../base/bucket-url.ts";
import type { Clock } from "../../base/contracts/clock.ts";
import type { Disk } from "../../base/contracts/disk.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { errorCode } from "../../base/system-error.ts";
import { expiredSegments, type TimelineId } from "../../core/archive/index.ts";
import { expiredUploads } from "../../core/recovery/index.ts";
import {
  ARCHIVE_NAME,
  archiveDirectory,
  type BackupPosition,
  backupTime,
  positionInName,
  type SegmentFile,
  segmentAt,
  segmentNamesFrom,
  uploadName,
} from "../../member/index.ts";
import type * as s3 from "../../platform/s3.ts";
import { BucketError } from "../../platform/s3-error.ts";
import type { BackupConfig } from "../config/index.ts";
import { type LogEnd, logEnds } from "./log-ends.ts";
import { backupsOf, mayUpload, segmentsOf } from "./own-files.ts";

const CALLER = "backups/bucket-mirror.ts";
const DELETES_IN_FLIGHT = 8;
/** No upload takes this long, so its member has crashed. */
const ABANDONED_MS = 24 * 3_600_000;

/** A file, and the name of its object below the bucket's prefix. */
export interface MissingFile {
  readonly path: string;
  readonly name: string;
}

/** The files that a member uploads. */
export interface Responsibility {
  readonly timeline: TimelineId;
  /** In a shared directory, these members upload their files themselves. */
  readonly otherMemberIds: readonly bigint[];
}

export interface BucketMirrorOptions {
  readonly config: BackupConfig;
  readonly s3: Pick<typeof s3, "listObjects" | "uploadFile" | "deleteObject" | "abortUploads">;
  readonly disk: Disk;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Finds and uploads what the bucket lacks. `nextSegment` follows the new segments, and `nextBackup`
 * does the rest; they may run concurrently. Blocks on the disk.
 */
export class BucketMirror {
  readonly #options: BucketMirrorOptions;
  /** What `nextSegment` looks at: the names from `first` on that are not `done`. */
  #followed:
    | { readonly timeline: TimelineId; readonly first: string; done: Set<string> }
    | undefined;
  /** The segments that the last comparison has found missing. */
  #backlog: MissingFile[] | undefined;
  /** The uploads whose last attempt has failed, though it may have created the object. */
  readonly #failed = new Set<string>();
  #lastBackup = "";

  constructor(options: BucketMirrorOptions) {
    this.#options = options;
  }

  async logEnds(timeline: TimelineId): Promise<LogEnd[]> {
    const newest = (await this.#storedBackups(timeline)).at(-1);
    return logEnds(newest, await this.#storedSegments(timeline, newest?.unixMs ?? 0));
  }

  /** The oldest new segment. Those before the newest backup at the first call are left to `nextBackup`. */
  async nextSegment(own: Responsibility): Promise<MissingFile | undefined> {
    const { config, disk } = this.#options;
    const { timeline } = own;
    if (this.#followed?.timeline !== timeline) {
      const sinceMs = backupsOf(disk, config.directory, timeline).at(-1)?.unixMs ?? 0;
      const stored = await this.#storedSegments(timeline, sinceMs);
      const done = new Set(stored.map(({ path }) => basename(path)));
      this.#followed = { timeline, first: segmentNamesFrom(sinceMs), done };
    }
    const followed = this.#followed;
    const directory = archiveDirectory(config.directory);
    const names = (await readdir(directory).catch(ifMissing)) ?? [];
    followed.done = new Set(names.filter((name) => followed.done.has(name)));
    for (const name of names
      .filter((each) => each >= followed.first && !followed.done.has(each))
      .sort()) {
      const segment = segmentAt(join(directory, name));
      if (segment !== undefined && isResponsible(own, segment) && mayUpload(config, name))
        return missingSegment(segment);
      followed.done.add(name);
    }
    return undefined;
  }

  /** The newest missing backup. Once there is none, applies retention, and returns the missing segments. */
  async nextBackup(own: Responsibility): Promise<MissingFile | undefined> {
    const { config, disk } = this.#options;
    const stored = await this.#storedBackups(own.timeline);
    const missing = backupsOf(disk, config.directory, own.timeline)
      .filter(({ name, record }) => isResponsible(own, record) && mayUpload(config, name))
      .map((backup) => ({
        path: join(config.directory, backup.name),
        name: uploadName(disk, config.directory, backup),
        unixMs: backup.unixMs,
        index: backup.record.index ?? 0,
      }))
      .filter(({ name }) => !stored.some((each) => each.name === name));
    const expired = this.#expired([...stored, ...missing].sort(byPosition));
    const next = missing.findLast((backup) => !expired.includes(backup));
    const uploaded = this.#lastBackup;
    this.#lastBackup = "";
    if (next?.name === uploaded)
      throw new Error(`the bucket does not list the uploaded ${uploaded}`);
    if (next !== undefined) return next;
    this.#backlog ??= await this.#applyRetention(own, stored);
    const segment = this.#backlog.at(-1);
    if (segment === undefined) this.#backlog = undefined;
    return segment;
  }

  async upload({ path, name }: MissingFile): Promise<void> {
    const { config, s3, logger } = this.#options;
    const url = joinBucketUrl(config.bucket, name);
    // Some buckets forbid replacing an object.
    const isStored =
      this.#failed.has(name) &&
      (await s3.listObjects(dirname(url), { prefix: basename(name) })).length > 0;
    this.#failed.add(name);
    // Retention or the backup command may have removed the file.
    if (!isStored) await s3.uploadFile(path, url).catch(ifMissing);
    this.#failed.delete(name);
    if (this.#backlog?.at(-1)?.name === name) this.#backlog.pop();
    if (name.startsWith(ARCHIVE_NAME)) return void this.#followed?.done.add(basename(name));
    this.#lastBackup = name;
    logger.log("info", CALLER, "uploaded a backup", { url });
  }

  /** Returns the segments that the kept backups need and the bucket lacks. */
  async #applyRetention(
    own: Responsibility,
    backups: readonly StoredBackup[],
  ): Promise<MissingFile[]> {
    const { config, disk, s3, clock } = this.#options;
    const local = segmentsOf(disk, config.directory, own.timeline);
    const stored = await this.#storedSegments(own.timeline, 0);
    const expired = this.#expired(backups);
    const kept = backups.filter((backup) => !expired.includes(backup));
    const segments = expiredSegments(stored, kept).map(({ path }) => path);
    await this.#delete([
      ...expired.map(({ name }) => joinBucketUrl(config.bucket, name)),
      ...segments,
    ]);
    const isOwn = (key: string): boolean => key.includes(`-${own.timeline}-`);
    await s3.abortUploads(joinBucketUrl(config.bucket, ""), clock.unixMs() - ABANDONED_MS, isOwn);
    const unwanted = [...stored, ...expiredSegments(local, kept)];
    const names = new Set(unwanted.map(({ path }) => basename(path)));
    return local
      .filter((segment) => isResponsible(own, segment) && !names.has(basename(segment.path)))
      .filter(({ path }) => mayUpload(config, path))
      .map(missingSegment);
  }

  async #delete(urls: readonly string[]): Promise<void> {
    const { s3, logger } = this.#options;
    try {
      for (let at = 0; at < urls.length; at += DELETES_IN_FLIGHT)
        await Promise.all(urls.slice(at, at + DELETES_IN_FLIGHT).map(s3.deleteObject));
    } catch (error) {
      if (!(error instanceof BucketError && error.isRejected)) throw error;
      const text = "the bucket forbids deleting old backups; expire them with a lifecycle rule";
      logger.log("warn", CALLER, text, { error: error.message });
    }
  }

  #expired<B extends { readonly unixMs: number }>(oldestFirst: readonly B[]): B[] {
    const { keep, intervalMs } = this.#options.config;
    return expiredUploads(oldestFirst, keep, intervalMs);
  }

  /** The oldest first. */
  async #storedBackups(timeline: TimelineId): Promise<StoredBackup[]> {
    const { config, s3 } = this.#options;
    const objects = await s3.listObjects(config.bucket);
    return objects
      .flatMap(({ name }) => {
        const position = positionInName(name);
        return position?.timeline === timeline
          ? [{ ...position, name, unixMs: backupTime(name) ?? 0 }]
          : [];
      })
      .sort(byPosition);
  }

  async #storedSegments(timeline: TimelineId, sinceMs: number): Promise<SegmentFile[]> {
    const { config, s3 } = this.#options;
    const url = joinBucketUrl(config.bucket, ARCHIVE_NAME);
    const objects = await s3.listObjects(url, { after: segmentNamesFrom(sinceMs) });
    const segments = objects.flatMap(({ name }) => segmentAt(joinBucketUrl(url, name)) ?? []);
    return segments.filter((segment) => segment.timeline === timeline);
  }
}

type StoredBackup = BackupPosition & { readonly name: string; readonly unixMs: number };

/** The index orders backups even if a clock was wrong. */
function byPosition(a: Pick<StoredBackup, "index" | "unixMs">, b: typeof a): number {
  return a.index - b.index || a.unixMs - b.unixMs;
}

function isResponsible(own: Responsibility, file: Pick<SegmentFile, "timeline" | "memberId">) {
  return file.timeline === own.timeline && !own.otherMemberIds.includes(file.memberId);
}

function missingSegment({ path }: SegmentFile): MissingFile {
  return { path, name: `${ARCHIVE_NAME}/${basename(path)}` };
}

function ifMissing(error: unknown): undefined {
  if (errorCode(error) !== "ENOENT") throw error;
}
