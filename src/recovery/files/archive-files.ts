// SPDX-License-Identifier: Apache-2.0

import { basename, join } from "node:path";
import type { Disk } from "../../base/contracts/disk.ts";
import { type Segment, TIMELINE_PATTERN, type TimelineId } from "../../core/archive/index.ts";

/** A subdirectory, so that listing the backups stays fast. */
export const ARCHIVE_NAME = "archive";

const NAME = new RegExp(
  String.raw`^etcd-(\d{4}-\d\d-\d\dT)(\d\d)(\d\d)(\d\d\.\d{3}Z)-(${TIMELINE_PATTERN})-([0-9a-f]+)-(\d+)-(\d+)-(\d+)-([0-9a-f]+)\.seg(?:\.age)?$`,
);

export interface SegmentFile extends Segment {
  readonly path: string;
}

export function archiveDirectory(backupDirectory: string): string {
  return join(backupDirectory, ARCHIVE_NAME);
}

/**
 * Has an empty file for each member's last Raft snapshot that no entry followed, since no segment shows
 * that gap. The name is that of a segment without entries, which ends at the snapshot.
 */
export function snapshotMarkerDirectory(backupDirectory: string): string {
  return join(archiveDirectory(backupDirectory), ".snapshots");
}

/** Without the suffix of an encrypted file, so that a decrypted copy has the same name. */
export function archiveSegmentName(segment: Segment): string {
  const { unixMs, timeline, memberId, firstIndex, lastIndex, revision, fingerprint } = segment;
  const ids = `${timeline}-${memberId.toString(16)}`;
  return `${segmentNamesFrom(unixMs)}-${ids}-${firstIndex}-${lastIndex}-${revision}-${fingerprint.toString(16)}.seg`;
}

/** Sorts after the names of all earlier segments, and before the others. */
export function segmentNamesFrom(unixMs: number): string {
  return `etcd-${new Date(unixMs).toISOString().replaceAll(":", "")}`;
}

/**
 * The segments in a directory, by their first index. With `timeline`, only the names with that ID are
 * parsed: earlier timelines never expire, and can have most of the files.
 */
export function listArchive(disk: Disk, directory: string, timeline?: TimelineId): SegmentFile[] {
  const part = timeline === undefined ? "" : `Z-${timeline}-`;
  return disk
    .list(directory)
    .filter((name) => name.includes(part))
    .flatMap((name) => segmentAt(join(directory, name)) ?? [])
    .sort((a, b) => a.firstIndex - b.firstIndex);
}

/** Undefined unless the path or URL ends in the name of a segment. */
export function segmentAt(path: string): SegmentFile | undefined {
  const [
    ,
    day,
    hours,
    minutes,
    seconds,
    timeline = "",
    member,
    first,
    last,
    revision,
    fingerprint,
  ] = NAME.exec(basename(path)) ?? [];
  const unixMs = Date.parse(`${day}${hours}:${minutes}:${seconds}`);
  if (fingerprint === undefined || Number.isNaN(unixMs)) return undefined;
  return {
    path,
    unixMs,
    timeline,
    memberId: BigInt(`0x${member}`),
    firstIndex: Number(first),
    lastIndex: Number(last),
    revision: Number(revision),
    fingerprint: Number.parseInt(fingerprint, 16),
  };
}
