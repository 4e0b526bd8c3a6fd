// SPDX-License-Identifier: Apache-2.0
/**
 * Scheduled backups. Each member with `--backup-dir` asks the others for their last backup, and saves
 * one when it is due and this member is first in the order. With `--archive`, committed entries are also
 * copied from the WAL into segments. `MemberTimeline` finds the timeline that these files name.
 * `Uploads` runs `--backup-command` for each, and `BucketUploads` copies them to `--backup-to`.
 *
 * Only the backup process changes the directory (`BackupDirectory`, `ArchiveService`, `ArchiveWriter`,
 * `Retention`). The main thread (`Backups`, `Archive`) calls it through `BackupVolume`. Only the bucket
 * process accesses the bucket (`BucketMirror`).
 *
 * Invariants: ADR 39, 42, 48, 49, 56 and 79. Not here: the order and the retention rules (`core/archive`), the
 * names and records of the files (`member`).
 */
export { Archive } from "./archive.ts";
export { BackupStatus } from "./backup-status.ts";
export { BackupVolume } from "./backup-volume.ts";
export { Backups } from "./backups.ts";
export { BucketUploads } from "./bucket-uploads.ts";
export { MemberTimeline } from "./member-timeline.ts";
export { TimelineFile } from "./timeline-file.ts";
export { commandUploads, pendingBackup, Uploads } from "./uploads.ts";
