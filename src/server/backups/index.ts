// SPDX-License-Identifier: Apache-2.0
/**
 * Scheduled backups. Each member with `--backup-dir` asks the others for their last backup, and saves
 * one when it is due and this member is first in the order. `Uploads` runs `--backup-command` for each.
 * With `--archive`, committed entries are also copied from the WAL into segments.
 *
 * Only the backup process accesses the directory (`BackupDirectory`, `ArchiveService`, `ArchiveWriter`).
 * The main thread (`Backups`, `Archive`) calls it through `BackupVolume`.
 *
 * Invariants: ADR 28, 39 and 42. Not here: the order and the retention rules (`core/recovery`), the names and
 * records of the files (`member`).
 */
export { Archive } from "./archive.ts";
export { BackupStatus } from "./backup-status.ts";
export { BackupVolume } from "./backup-volume.ts";
export { Backups } from "./backups.ts";
export { pendingBackup, Uploads } from "./uploads.ts";
