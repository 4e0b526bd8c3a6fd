// SPDX-License-Identifier: Apache-2.0
/**
 * Scheduled backups. Each member with `--backup-dir` asks the others for their last backup, and saves
 * one when it is due and this member is first in the order. With `--archive`, committed entries are also
 * copied from the WAL into segments. `MemberTimeline` finds the timeline that these files name.
 * `Uploads` runs `--backup-command` for each, and `BucketUploads` copies them to `--backup-to`.
 * `BackupJobs` connects them, for a member and for `etcdx backup`.
 *
 * Only the backup process changes the directory (`BackupDirectory`, `ArchiveService`, `ArchiveWriter`,
 * `Retention`). The main thread (`Backups`, `ArchiveSchedule`) calls it through `BackupVolume`. Only the bucket
 * process accesses the bucket (`BucketMirror`).
 *
 * Invariants: ADR 39, 42, 48, 49, 56 and 79. Not here: the order and the retention rules (`core/archive`), the
 * names and records of the files (`recovery/files`).
 */

export { BackupJobs } from "./backup-jobs.ts";
export { BackupProbe } from "./backup-probe.ts";
export { BackupStatus } from "./backup-status.ts";
export type { BackupChunk, BackupSource } from "./backup-store.ts";
export {
  firstKey,
  nextKey,
  readKeyFile,
  sealed,
  unsealed,
  type WalKey,
  writeKeyFile,
} from "./sealed-entries.ts";
export { TimelineFile } from "./timeline-file.ts";
