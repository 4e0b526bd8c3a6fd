// SPDX-License-Identifier: Apache-2.0

import { basename } from "node:path";
import { joinBucketUrl } from "../../base/bucket-url.ts";
import { endOf, type LogEnd, type TimelineId, TimelineSpans } from "../../core/archive/index.ts";
import { branchPointRecordName } from "../../member/index.ts";
import type * as s3 from "../../platform/s3.ts";
import type { BackupConfig } from "../files/index.ts";
import {
  ARCHIVE_NAME,
  archiveDirectory,
  backupTime,
  contradictionIn,
  objectRecordIn,
  positionInName,
  RECORDS_NAME,
  segmentAt,
  segmentNamesFrom,
} from "../files/index.ts";
import type { OwnLog } from "./own-log.ts";

/** Over 20 years of three members' backups. */
const BACKUPS_MAX = 600_000;

/** The bucket has a file of another log under the member's timeline. */
export class ForeignFile extends Error {
  override readonly name = "ForeignFile";
}

export class NoQuorum extends Error {
  override readonly name = "NoQuorum";
}

export interface BucketContentsOptions {
  readonly config: BackupConfig;
  readonly s3: Pick<typeof s3, "listPages">;
  readonly log: Pick<OwnLog, "foreignAmong">;
  /** Like `Disk.list`, but unsorted and without blocking, since it is called for each segment. */
  readonly listNames: (directory: string) => Promise<string[]>;
}

/**
 * Lists the objects of a timeline, and checks them against the member's log. Files that the directory
 * has too are skipped, so that uploading them needs no quorum. Throws `ForeignFile` and `NoQuorum`.
 */
export class BucketContents {
  readonly #options: BucketContentsOptions;

  constructor(options: BucketContentsOptions) {
    this.#options = options;
  }

  /** @param writers the members of the directory's backups, by the names of their objects and records */
  async backups(timeline: TimelineId, writers: ReadonlyMap<string, bigint>) {
    const { config } = this.#options;
    const objects = await this.#list(config.bucket, (name, bytes) => {
      const backup = backupIn(name);
      return backup && { ...backup, name, bytes };
    });
    const timelines = new Set([timeline, ...objects.map((object) => object.timeline)]);
    const byRecord = new Map([...timelines].map((id) => [branchPointRecordName(id), id]));
    const withBranchPoint = new Set<TimelineId>();
    const marks = new Set<string>();
    const allRecords = await this.#list(joinBucketUrl(config.bucket, RECORDS_NAME), (name) => {
      const recorded = byRecord.get(name);
      if (recorded !== undefined) withBranchPoint.add(recorded);
      if (contradictionIn(name) !== undefined) marks.add(name);
      const record = objectRecordIn(name);
      const backup = record && backupIn(record.backup);
      return backup && { ...backup, ...record, name: `${RECORDS_NAME}/${name}` };
    });
    const recordOf = new Map(allRecords.map((record) => [record.backup, record]));
    const allBackups = objects.map((object) => {
      const { memberId = writers.get(object.name), bytes } = recordOf.get(object.name) ?? {};
      return { ...object, memberId, isTruncated: (bytes ?? object.bytes) !== object.bytes };
    });
    const backups = allBackups.filter((each) => each.timeline === timeline);
    const records = allRecords.filter((each) => each.timeline === timeline);
    await this.#requireOwn([...records, ...backups].filter(({ name }) => !writers.has(name)));
    const spans = new TimelineSpans(allBackups, withBranchPoint);
    return { backups, records, marks, hasBranchPoint: withBranchPoint.has(timeline), spans };
  }

  /** The segments from this time on, one page at a time. Those of all timelines are added to `spans`. */
  async *segments(timeline: TimelineId, sinceMs: number, spans?: TimelineSpans) {
    const { config, s3, listNames } = this.#options;
    const local = new Set(await listNames(archiveDirectory(config.directory)));
    const url = joinBucketUrl(config.bucket, ARCHIVE_NAME);
    for await (const page of s3.listPages(url, { after: segmentNamesFrom(sinceMs) })) {
      const all = page.flatMap(({ name }) => segmentAt(`${ARCHIVE_NAME}/${name}`) ?? []);
      spans?.addSegments(all);
      const own = all.filter((segment) => segment.timeline === timeline);
      const others = own.filter(({ path }) => !local.has(basename(path)));
      await this.#requireOwn(others.map((segment) => ({ ...endOf(segment), name: segment.path })));
      yield own;
    }
  }

  async #requireOwn(files: readonly (LogEnd & { readonly name: string })[]): Promise<void> {
    const foreign = await this.#options.log.foreignAmong(files);
    if (foreign === undefined) throw new NoQuorum("the cluster has no quorum");
    if (foreign[0] !== undefined) throw new ForeignFile(foreign[0].name);
  }

  async #list<T>(url: string, take: (name: string, bytes: number) => T | undefined): Promise<T[]> {
    const taken: T[] = [];
    for await (const page of this.#options.s3.listPages(url)) {
      taken.push(...page.flatMap(({ name, bytes }) => take(name, bytes) ?? []));
      if (taken.length > BACKUPS_MAX)
        throw new Error(`${url} has more than ${BACKUPS_MAX} backups`);
    }
    return taken;
  }
}

/** What the name of a backup's object says; undefined for other names. */
export function backupIn(name: string) {
  const position = positionInName(name);
  return position && { ...position, unixMs: backupTime(name) ?? 0 };
}
