// SPDX-License-Identifier: Apache-2.0
//
// What a backup directory or a bucket can restore. Needs no key, and reads no segment.

import { basename, join, resolve } from "node:path";
import { isBucketUrl } from "../../base/bucket-url.ts";
import type { Disk } from "../../base/contracts/disk.ts";
import { errorText } from "../../base/error-text.ts";
import { readSmallFile } from "../../base/small-file.ts";
import {
  type Base,
  continues,
  isRecordedTerm,
  type Position,
  SegmentIndex,
  type TimelineId,
  type TimelineSpan,
  TimelineSpans,
  type Window,
  withSuperseded,
  withWindows,
} from "../../core/archive/index.ts";
import { BoltReader, type ByteSource } from "../../core/bolt/index.ts";
import {
  decodeBranchPoint,
  isBranchPointRecord,
  type RecordedBranchPoint,
} from "../../member/index.ts";
import { systemClock } from "../../platform/system-clock.ts";
import {
  archiveDirectory,
  backupsAmong,
  contradictionIn,
  databasePosition,
  listArchive,
  markCovering,
  objectRecordIn,
  positionInName,
  recordsDirectory,
  type SegmentFile,
  segmentAt,
  snapshotMarkerDirectory,
} from "../files/index.ts";
import { type BackupInfo, backupsIn, isTruncated, type Listing } from "./backups.ts";

/** The names of backups have whole seconds. */
const NAME_PRECISION_MS = 1000;

export interface ChainBase extends Base {
  readonly path: string;
  readonly term: number;
  /** Of its last entry, if its member has recorded that. */
  readonly fingerprint: number | undefined;
  readonly memberId: bigint | undefined;
  /** The path of the mark that says that its keys may be wrong. */
  readonly contradiction?: string | undefined;
  readonly window: Window;
}

/** Plain data, to pass between threads. */
export interface Catalog {
  /** A directory or a bucket's URL, as the user wrote it. */
  readonly location: string;
  /** The newest first. */
  readonly backups: readonly BackupInfo[];
  /** The backups whose position is known, the newest first. */
  readonly bases: readonly ChainBase[];
  /** Of all timelines, by their first index. */
  readonly segments: readonly SegmentFile[];
  /** The states that members have received as Raft snapshots, as segments without entries. */
  readonly snapshots: readonly SegmentFile[];
  readonly timelines: readonly TimelineSpan[];
  /** Of all files, whatever their timeline is. */
  readonly highestRevision: number;
  /** Files that look like segments, but have another name. */
  readonly ignored: readonly string[];
  /** The paths of the files in `.records`. */
  readonly records: readonly string[];
  /** The errors for records of branch points that could not be read, and count as missing. */
  readonly warnings: readonly string[];
  /** When the files were listed. */
  readonly nowMs: number;
}

/** Segments may also be next to the backups, as after `--backup-command`. */
export async function readCatalog(
  disk: Disk,
  given: string,
  nowMs = systemClock.unixMs(),
): Promise<Catalog> {
  const location = isBucketUrl(given) ? given : backupDirectoryOf(disk, given);
  const listing = isBucketUrl(location)
    ? await (await import("./bucket-listing.ts")).bucketListing(location)
    : directoryListing(disk, location);
  const { paths, records, snapshots = [] } = listing;
  // A directory has such records too if it is a copy of a bucket.
  const objectRecords = records.flatMap((path) => objectRecordIn(basename(path)) ?? []);
  const recordOf = new Map(objectRecords.map((record) => [record.backup, record]));
  const backups = listing.backups.map(
    (each): BackupInfo => ({
      ...each,
      recorded: each.recorded ?? recordOf.get(basename(each.path)),
    }),
  );
  const segments = withSuperseded(
    paths.flatMap((path) => segmentAt(path) ?? []).sort((a, b) => a.firstIndex - b.firstIndex),
    backups.flatMap(({ record }) => record?.timeline ?? []),
  );
  const index = new SegmentIndex(segments);
  const marks = records.filter((path) => contradictionIn(basename(path)));
  const placed: Omit<ChainBase, "window">[] = [];
  for (const backup of backups) {
    const { path, unixMs = 0, record, recorded } = backup;
    const known = positionInName(basename(path)) ?? positionOfTruncated(backup);
    if (known === undefined && backup.revision === undefined) continue;
    const position =
      known ?? (await listing.inspect(backup, (file) => positionInFile(file, backup, index)));
    const base = { ...position, timeline: record?.timeline ?? position.timeline, path, unixMs };
    const { fingerprint, memberId } = recorded ?? {};
    const contradiction = markCovering(marks, { ...base, memberId });
    placed.push({ ...base, fingerprint, memberId, contradiction });
  }
  const bases = withWindows(placed, segments);
  const { branchPoints, warnings } = await readBranchPoints(listing);
  const timelines = new TimelineSpans(bases).addSegments(segments).list(branchPoints);
  const ignored = paths.filter((path) => /\.seg\b/.test(basename(path)) && !segmentAt(path));
  const revisions = [
    ...timelines.map((span) => span.highestRevision),
    ...bases.map((base) => base.revision),
  ];
  const highestRevision = revisions.reduce((a, b) => Math.max(a, b), 0);
  return {
    location,
    backups,
    bases,
    segments,
    snapshots,
    timelines,
    highestRevision,
    ignored,
    records,
    warnings,
    nowMs,
  };
}

/** The data directory of `etcdx backup` or of an observer stands for its backups. */
function backupDirectoryOf(disk: Disk, directory: string): string {
  const inner = join(directory, "backups");
  const hasInner = [directory, inner].every((path) => disk.stat(resolve(path))?.isDirectory);
  return hasInner && backupsAmong(disk.list(resolve(directory))).length === 0 ? inner : directory;
}

/** A record is never rewritten, so a lifecycle rule for cold storage reaches it before any backup. */
async function readBranchPoints({ records, readText }: Listing) {
  const branchPoints: RecordedBranchPoint[] = [];
  const warnings: string[] = [];
  for (const path of records.filter((each) => isBranchPointRecord(basename(each)))) {
    try {
      const branchPoint = decodeBranchPoint(await readText(path));
      if (branchPoint === undefined) warnings.push(`${path} is invalid`);
      else branchPoints.push(branchPoint);
    } catch (error) {
      warnings.push(errorText(error));
    }
  }
  return { branchPoints, warnings };
}

/** A restore must know which state it has to reach from an earlier backup. */
function positionOfTruncated(backup: BackupInfo) {
  const { timeline, term, index, revision = 0 } = backup.recorded ?? {};
  const isKnown = isTruncated(backup) && term !== undefined && index !== undefined;
  return isKnown ? { timeline, term, index, revision } : undefined;
}

function directoryListing(disk: Disk, directory: string): Listing {
  const backups = backupsIn(disk, directory);
  const folders = [resolve(directory), archiveDirectory(resolve(directory))];
  const records = recordsDirectory(resolve(directory));
  return {
    backups,
    snapshots: listArchive(disk, snapshotMarkerDirectory(resolve(directory))),
    records: disk.list(records).map((name) => resolve(records, name)),
    readText: async (path) => readSmallFile(disk, path),
    paths: folders.flatMap((folder) => disk.list(folder).map((name) => resolve(folder, name))),
    inspect: async ({ path }, read) => {
      using file = disk.open(resolve(path), "read");
      return read(file);
    },
  };
}

function positionInFile(file: ByteSource, backup: BackupInfo, segments: SegmentIndex<SegmentFile>) {
  const reader = new BoltReader(file);
  const position = databasePosition(reader);
  if (backup.record !== undefined) return { ...position, timeline: backup.record.timeline };
  const members = reader.bucket("members");
  // The segments of `etcdx backup` have an ID of their own, which is no member's.
  const isMember = (id: bigint): boolean =>
    isRecordedTerm(position.term) || members?.get(Buffer.from(id.toString(16))) !== undefined;
  return { ...position, timeline: timelineOf(position, backup.unixMs ?? 0, isMember, segments) };
}

/** A snapshot does not name its timeline. It is that of its members' segments, if only one fits. */
function timelineOf(
  position: Position,
  unixMs: number,
  isMember: (id: bigint) => boolean,
  segments: SegmentIndex<SegmentFile>,
): TimelineId | undefined {
  const fits = (each: SegmentFile): boolean =>
    continues(position, each) ||
    (each.lastIndex === position.index && each.revision === position.revision);
  const fitting = [...segments.overlapping(position.index, position.index + 1)].filter(
    (each) => fits(each) && isMember(each.memberId),
  );
  const candidates = new Set(fitting.map(({ timeline }) => timeline));
  if (candidates.size < 2) return [...candidates][0];
  const [running, other] = new TimelineSpans([])
    .addSegments(segments.all)
    .list([])
    .filter(
      ({ timeline, firstMs, lastMs }) =>
        candidates.has(timeline) && firstMs < unixMs + NAME_PRECISION_MS && unixMs <= lastMs,
    );
  return other === undefined ? running?.timeline : undefined;
}
