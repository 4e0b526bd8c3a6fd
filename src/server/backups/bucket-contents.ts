// SPDX-License-Identifier: Apache-2.0

import { basename } from "node:path";
import { joinBucketUrl } from "../../base/bucket-url.ts";
import { endOf, type LogEnd, type TimelineId } from "../../core/archive/index.ts";
import {
  ARCHIVE_NAME,
  type BackupPosition,
  backupTime,
  objectRecordIn,
  originRecordName,
  positionInName,
  RECORDS_NAME,
  type SegmentFile,
  segmentAt,
  segmentNamesFrom,
} from "../../member/index.ts";
import type * as s3 from "../../platform/s3.ts";
import type { BackupConfig } from "../config/index.ts";
import type { KnownFiles } from "./known-files.ts";
import { requireRecipients } from "./own-files.ts";
import type { OwnLog } from "./own-log.ts";

/** Over 20 years of three members' backups. */
const BACKUPS_MAX = 600_000;

/** A backup's object or its record, by its name below the bucket's prefix. */
export interface StoredFile extends BackupPosition {
  readonly name: string;
  readonly unixMs: number;
}

export interface StoredBackup extends StoredFile {
  /** Undefined if it has no record. */
  readonly memberId: bigint | undefined;
  readonly bytes: number;
  readonly isTruncated: boolean;
}

/** The bucket has a file of another log under the member's timeline. */
export class ForeignFile extends Error {
  override readonly name = "ForeignFile";
}

export class NoQuorum extends Error {
  override readonly name = "NoQuorum";
}

export interface BucketContentsOptions {
  readonly config: BackupConfig;
  readonly memberId: bigint;
  readonly s3: Pick<typeof s3, "listPages">;
  readonly log: Pick<OwnLog, "unproven">;
  readonly known: KnownFiles;
}

/**
 * Lists those objects of a timeline that are provably of this member's log: it has uploaded them, or
 * its WAL has had their last entry. The methods throw `ForeignFile` and `NoQuorum`.
 */
export class BucketContents {
  readonly #options: BucketContentsOptions;

  constructor(options: BucketContentsOptions) {
    this.#options = options;
  }

  /** @param local the object names of the backups in the directory, and of their records */
  async backups(timeline: TimelineId, local: readonly string[]) {
    const { config, known } = this.#options;
    const fileOf = (name: string, backup: string): StoredFile[] => {
      const position = positionInName(backup);
      const unixMs = backupTime(backup) ?? 0;
      return position?.timeline === timeline ? [{ ...position, name, unixMs }] : [];
    };
    const objects = await this.#list(config.bucket, (name, bytes) => {
      requireRecipients(config, config.bucket, () => [name]);
      return fileOf(name, name).map((file) => ({ ...file, bytes }));
    });
    let hasOrigin = false;
    const listed = await this.#list(joinBucketUrl(config.bucket, RECORDS_NAME), (name) => {
      hasOrigin ||= name === originRecordName(timeline);
      const record = objectRecordIn(name);
      if (record === undefined) return [];
      return fileOf(`${RECORDS_NAME}/${name}`, record.backup).map((file) => ({
        ...file,
        ...record,
      }));
    });
    const localNames = new Set(local);
    known.add(listed.map(({ name }) => name).filter((name) => localNames.has(name)));
    const unknown = await this.#unknownAmong(listed);
    this.#requireNoCopy([...unknown]);
    const records = listed.filter((record) => !unknown.has(record));
    const recordOf = new Map(records.map((record) => [record.backup, record]));
    known.add(
      objects.map(({ name }) => name).filter((name) => recordOf.has(name) || localNames.has(name)),
    );
    const unrecorded = await this.#unknownAmong(objects);
    const backups = objects
      .filter((object) => !unrecorded.has(object))
      .map((object): StoredBackup => {
        const { memberId, bytes = object.bytes } = recordOf.get(object.name) ?? {};
        return { ...object, memberId, isTruncated: bytes !== object.bytes };
      });
    return { backups, records, hasOrigin, unknownCount: unrecorded.size };
  }

  /**
   * The segments from this time on, one page at a time.
   * @param local the names of the segments in the directory
   * @param ownFrom after this index, the member knows all segments that it has uploaded
   */
  async *segments(
    timeline: TimelineId,
    sinceMs: number,
    local: ReadonlySet<string>,
    ownFrom: number,
  ) {
    const { config, s3, known } = this.#options;
    const url = joinBucketUrl(config.bucket, ARCHIVE_NAME);
    for await (const page of s3.listPages(url, { after: segmentNamesFrom(sinceMs) })) {
      const files = page
        .flatMap(
          ({ name }): SegmentFile[] | SegmentFile => segmentAt(`${ARCHIVE_NAME}/${name}`) ?? [],
        )
        .filter((segment) => segment.timeline === timeline)
        .map((segment) => ({ ...segment, ...endOf(segment), name: segment.path }));
      known.add(files.map(({ name }) => name).filter((name) => local.has(basename(name))));
      const unknown = await this.#unknownAmong(files);
      this.#requireNoCopy([...unknown].filter(({ firstIndex }) => firstIndex > ownFrom));
      yield files.filter((file) => !unknown.has(file));
    }
  }

  /** Only a copy of this member writes under its ID, however far the two logs are apart by now. */
  #requireNoCopy(unknown: readonly { readonly name: string; readonly memberId: bigint }[]): void {
    const { known, memberId } = this.#options;
    const copied = unknown.find((file) => file.memberId === memberId);
    if (copied !== undefined && known.isComplete) throw new ForeignFile(copied.name);
  }

  async #unknownAmong<F extends LogEnd & { readonly name: string }>(files: readonly F[]) {
    const { log, known } = this.#options;
    const unproven = await log.unproven(files, known);
    if (unproven === undefined) throw new NoQuorum("the cluster has no quorum");
    const [foreign] = unproven.foreign;
    if (foreign !== undefined) throw new ForeignFile(foreign.name);
    return new Set(unproven.unknown);
  }

  async #list<T>(url: string, take: (name: string, bytes: number) => T[]): Promise<T[]> {
    const taken: T[] = [];
    for await (const page of this.#options.s3.listPages(url)) {
      for (const { name, bytes } of page) taken.push(...take(name, bytes));
      if (taken.length > BACKUPS_MAX)
        throw new Error(`${url} has more than ${BACKUPS_MAX} backups`);
    }
    return taken;
  }
}
