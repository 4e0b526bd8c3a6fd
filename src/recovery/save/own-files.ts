// SPDX-License-Identifier: Apache-2.0
//
// The files of one timeline in a backup directory, which other timelines may share.

import { join } from "node:path";
import type { Disk } from "../../base/contracts/disk.ts";
import {
  ownBackups,
  type RecordedBackup,
  type TimelineId,
  withSuperseded,
} from "../../core/archive/index.ts";
import type { BackupConfig } from "../files/index.ts";
import {
  archiveDirectory,
  isEncrypted,
  listArchive,
  listBackups,
  type SegmentFile,
} from "../files/index.ts";

/** The oldest first. */
export function backupsOf(disk: Disk, directory: string, timeline: TimelineId): RecordedBackup[] {
  return ownBackups(listBackups(disk, directory), timeline);
}

/** By their first index. */
export function segmentsOf(disk: Disk, directory: string, timeline: TimelineId): SegmentFile[] {
  return allSegments(disk, directory, timeline).filter((segment) => segment.timeline === timeline);
}

/** The segments of all timelines, or those with `named` in their names, by their first index. */
export function allSegments(
  disk: Disk,
  directory: string,
  named?: TimelineId,
): readonly SegmentFile[] {
  const timelines = listBackups(disk, directory).flatMap(({ record }) => record?.timeline ?? []);
  return withSuperseded(listArchive(disk, archiveDirectory(directory), named), timelines);
}

/** The remedy for a full directory. Retention deletes no files of other timelines, as from before a restore. */
export function spaceAdvice(disk: Disk, directory: string, own: TimelineId): string {
  const records = listBackups(disk, directory).flatMap(({ record }) => record ?? []);
  const timelines = new Set(
    [...records, ...allSegments(disk, directory)].map((file) => file.timeline),
  );
  timelines.delete(own);
  const advice = "delete files that are not needed, or use a larger or separate volume";
  if (timelines.size === 0) return advice;
  return (
    `${advice}. The files of timeline ${[...timelines].join(" and ")} take space and never expire: ` +
    "delete their oldest backups, which etcdx util snapshot list -w table shows"
  );
}

/** Has an empty file for each segment that awaits `--backup-command`. */
export function pendingDirectory(directory: string): string {
  return join(archiveDirectory(directory), ".pending");
}

/** Has an empty file for each member's last segment that the backup command has moved away. */
export function movedDirectory(directory: string): string {
  return join(archiveDirectory(directory), ".moved");
}

/** With recipients, unencrypted files from before that setting stay on the machine. */
export function mayUpload({ recipients }: Pick<BackupConfig, "recipients">, name: string): boolean {
  return recipients.length === 0 || isEncrypted(name);
}
