// SPDX-License-Identifier: Apache-2.0

/** The state of this member's backups, for metrics and peers. Times are Unix milliseconds, 0 for none. */
export class BackupStatus {
  isEnabled = false;
  ownMs = 0;
  /** The latest backup of any member. */
  latestMs = 0;
  isSaveFailing = false;
  isUploadFailing = false;
  /** Operations on the backup directory that are past their deadline. */
  stalledOperations = 0;
  /** Failed attempts to save, upload or delete a backup. */
  failures = 0;
  archive = {
    /** The first entry of the unbroken run of segments that is being continued; 0 for none. */
    chainStart: 0,
    gaps: 0,
    isFailing: false,
    /** When the oldest entry that is not archived was applied. */
    waitingSinceMs: undefined as number | undefined,
  };

  get isFailing(): boolean {
    return this.isSaveFailing || this.isUploadFailing || this.stalledOperations > 0;
  }
}
