// SPDX-License-Identifier: Apache-2.0
/**
 * Scheduled backups. Each member with `--backup-dir` asks the others for their last backup, and saves
 * one when it is due and this member is first in the order. `BackupDirectory` writes, verifies and
 * deletes the files; `Uploads` runs `--backup-command` for each. With `--archive`, a worker thread also
 * copies committed entries from the WAL into segments (`Archive`, `ArchiveWriter`).
 *
 * Invariants: ADR 28 and 39. Not here: the order and the retention rules (`core/recovery`), the names and
 * records of the files (`member`).
 */
export { Archive } from "./archive.ts";
export { BackupDirectory } from "./backup-directory.ts";
export { backupSpace } from "./backup-space.ts";
export { BackupStatus } from "./backup-status.ts";
export { Backups } from "./backups.ts";
export { Uploads } from "./uploads.ts";
