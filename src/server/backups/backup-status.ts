// SPDX-License-Identifier: Apache-2.0

/** The state of this member's backups, for metrics and peers. Times are Unix milliseconds, 0 for none. */
export class BackupStatus {
  isEnabled = false;
  ownMs = 0;
  /** The latest backup of any member. */
  latestMs = 0;
  isSaveFailing = false;
  isUploadFailing = false;
  /** Failed attempts to save, upload or delete a backup. */
  failures = 0;

  get isFailing(): boolean {
    return this.isSaveFailing || this.isUploadFailing;
  }
}
