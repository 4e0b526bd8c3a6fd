// SPDX-License-Identifier: Apache-2.0

import type { BucketLag, Gap } from "../../core/archive/index.ts";

/** The state of this member's backups, for metrics and peers. Times are Unix milliseconds, 0 for none. */
export class BackupStatus {
  isEnabled = false;
  ownMs = 0;
  /** The latest backup of any member. */
  latestMs = 0;
  /** The highest Raft index of the backups that are, or were, in the directory. */
  backupIndex = 0;
  isSaveFailing = false;
  isUploadFailing = false;
  /** Whether files that the latest state needs have been deleted or cut short. */
  lacksFiles = false;
  /** Whether backups were deleted for space, and `--backup-keep` still does not fit. */
  keepsTooFew = false;
  /** Operations on the backup directory that are past their deadline. */
  stalledOperations = 0;
  /** Failed attempts to save, upload or delete a backup. */
  failures = 0;
  archive = {
    /** The first entry of the unbroken run of segments that is being continued; 0 for none. */
    chainStart: 0,
    chainEnd: 0,
    gaps: 0,
    /** Whether the next segment fits only after another backup. */
    awaitsBackup: false,
    isFailing: false,
    /** When the oldest entry that is not archived was applied. */
    waitingSinceMs: undefined as number | undefined,
  };

  /** The last Raft snapshot that this process has received with an archive enabled. */
  snapshot = { index: 0, unixMs: 0 };
  /** The latest gaps in the directory, oldest first. */
  gaps: readonly Gap[] = [];

  /** Where a restore of the latest state would be refused, or would use another timeline. */
  readonly isAmbiguous = { directory: false, bucket: false };

  /** Undefined without `--backup-to`. */
  bucketLag: BucketLag | undefined;

  readonly bucket = {
    backups: { isUploadFailing: false, failures: 0 },
    segments: { isUploadFailing: false, failures: 0 },
  };

  get lacksSnapshot(): boolean {
    return this.backupIndex < this.snapshot.index;
  }

  /** Whether the directory cannot restore the latest writes, because no backup follows a gap or a loss of files yet. */
  get isUnprotected(): boolean {
    const { backupIndex, archive } = this;
    return (
      this.lacksSnapshot ||
      this.lacksFiles ||
      (backupIndex > 0 && backupIndex + 1 < archive.chainStart)
    );
  }

  get isFailing(): boolean {
    const isUploadFailing = this.isUploadFailing || this.bucket.backups.isUploadFailing;
    return this.isSaveFailing || isUploadFailing || this.keepsTooFew || this.stalledOperations > 0;
  }

  get allFailures(): number {
    return this.failures + this.bucket.backups.failures;
  }

  get isArchiveFailing(): boolean {
    return this.archive.isFailing || this.bucket.segments.isUploadFailing;
  }
}
