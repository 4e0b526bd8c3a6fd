// SPDX-License-Identifier: Apache-2.0

import { basename, join } from "node:path";
import type { Disk } from "../../base/contracts/disk.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { errorText } from "../../base/error-text.ts";
import {
  evictionOrder,
  expiredBackups,
  expiredSegments,
  type RecordedBackup,
  type TimelineId,
} from "../../core/archive/index.ts";
import type { BackupConfig } from "../files/index.ts";
import { archiveDirectory, keptOnVolume, recordPath, type SegmentFile } from "../files/index.ts";
import { backupsOf, mayUpload, pendingDirectory, segmentsOf } from "./own-files.ts";

const CALLER = "save/retention.ts";

export interface RetentionOptions {
  readonly config: BackupConfig;
  readonly timeline: () => TimelineId;
  /** Free space beyond what the store and the WAL need; may be negative. */
  readonly spareBytes: () => number;
  /** The size of the next backup. */
  readonly storeBytes: () => number;
  readonly disk: Disk;
  readonly logger: Logger;
}

/** Owns the space of the backup directory: nothing else deletes backups or segments. Blocks on the disk. */
export class Retention {
  readonly #options: RetentionOptions;
  #evictions = 0;

  constructor(options: RetentionOptions) {
    this.#options = options;
  }

  /**
   * Deletes what is beyond `--backup-keep`, except files that await `--backup-command`. Returns the
   * errors for what could not be deleted.
   */
  async removeExpired(): Promise<string[]> {
    const { config, disk } = this.#options;
    const isForCommand = (name: string): boolean =>
      config.command !== "" && mayUpload(config, name);
    const errors: string[] = [];
    const failed = (error: unknown): void => void errors.push(errorText(error));
    for (const backup of expiredBackups(this.#backups(), config, isForCommand))
      await this.#removeBackup(backup).catch(failed);
    try {
      const pending = new Set(disk.list(pendingDirectory(config.directory)).filter(isForCommand));
      for (const { path } of this.#segmentsBefore(this.#backups()))
        if (!pending.has(basename(path))) this.#removeSegment(path);
    } catch (error) {
      failed(error);
    }
    return errors;
  }

  /**
   * Deletes the oldest backups with their segments until this many bytes fit besides the reserve.
   * If they cannot, it only restores the reserve, and returns false.
   */
  async makeSpace(bytes: number): Promise<boolean> {
    const { spareBytes, config, logger } = this.#options;
    // Counted here, since some file systems report freed space late.
    let spare = spareBytes();
    if (spare >= bytes) return true;
    const fits = this.#availableBytes(bytes) >= bytes;
    const goal = fits ? bytes : 0;
    let kept = this.#backups();
    if (spare < goal) spare += this.#evictSegments(kept);
    for (const backup of evictionOrder(kept)) {
      if (spare >= goal) break;
      await this.#removeBackup(backup);
      this.#evictions++;
      kept = kept.filter((each) => each !== backup);
      spare += backup.record.bytes + this.#evictSegments(kept);
      logger.log("warn", CALLER, "deleted a backup early to keep disk space free", {
        path: join(config.directory, backup.name),
        "was-uploaded": !backup.record.isUploadPending,
        "next-step": "free space on the volume, or lower --backup-keep",
      });
    }
    return fits;
  }

  /** The number of backups that were deleted for space since the last call. */
  takeEvictions(): number {
    const count = this.#evictions;
    this.#evictions = 0;
    return count;
  }

  /** Whether `--backup-keep` asks for more than these backups, and the others would not fit. */
  lacksSpaceBeside(backups: readonly RecordedBackup[]): boolean {
    const { config, spareBytes, storeBytes } = this.#options;
    const missing = keptOnVolume(config) - backups.length;
    return missing > 0 && spareBytes() < missing * (backups.at(-1)?.record.bytes ?? storeBytes());
  }

  /**
   * Makes space for a segment. One that would leave no space for the next backup waits for that backup:
   * otherwise no segment could ever be deleted again.
   */
  async makeSpaceForSegment(bytes: number): Promise<"fits" | "afterBackup" | "full"> {
    const storeBytes = this.#options.storeBytes();
    const beyondBackup = this.#availableBytes(storeBytes + bytes) - storeBytes;
    if (beyondBackup >= 0 && beyondBackup < bytes) return "afterBackup";
    return (await this.makeSpace(bytes)) ? "fits" : "full";
  }

  /** The spare bytes once all but the newest backup and its segments are deleted; may stop at `enough`. */
  #availableBytes(enough: number): number {
    let bytes = this.#options.spareBytes();
    if (bytes >= enough) return bytes;
    const backups = this.#backups();
    for (const { record } of evictionOrder(backups)) bytes += record.bytes;
    if (bytes >= enough) return bytes;
    for (const { path } of this.#segmentsBefore(backups.slice(-1))) bytes += this.#sizeOf(path);
    return bytes;
  }

  /** Returns the bytes freed. */
  #evictSegments(kept: readonly RecordedBackup[]): number {
    const { disk, config, logger } = this.#options;
    const pending = new Set(disk.list(pendingDirectory(config.directory)));
    let [bytes, notUploaded] = [0, 0];
    for (const { path } of this.#segmentsBefore(kept)) {
      bytes += this.#sizeOf(path);
      if (pending.has(basename(path))) notUploaded++;
      this.#removeSegment(path);
    }
    const text = "deleted archive segments before their upload to keep disk space free";
    if (notUploaded > 0) logger.log("warn", CALLER, text, { segments: notUploaded });
    return bytes;
  }

  #backups(): RecordedBackup[] {
    const { disk, config, timeline } = this.#options;
    return backupsOf(disk, config.directory, timeline());
  }

  #segmentsBefore(kept: readonly RecordedBackup[]): SegmentFile[] {
    const { disk, config, timeline } = this.#options;
    if (disk.stat(archiveDirectory(config.directory)) === undefined) return [];
    const bases = kept.flatMap(({ record: { index } }) => (index === undefined ? [] : [{ index }]));
    return expiredSegments(segmentsOf(disk, config.directory, timeline()), bases);
  }

  #sizeOf(path: string): number {
    return this.#options.disk.stat(path)?.size ?? 0;
  }

  async #removeBackup({ name }: RecordedBackup): Promise<void> {
    const { disk, config } = this.#options;
    const path = join(config.directory, name);
    await disk.removeFileAsync(path).catch((error: unknown) => {
      // Another member may have been faster.
      if (disk.stat(path) !== undefined) throw error;
    });
    disk.removeTree(recordPath(config.directory, name));
  }

  #removeSegment(path: string): void {
    const { disk, config } = this.#options;
    disk.removeTree(path);
    disk.removeTree(join(pendingDirectory(config.directory), basename(path)));
  }
}
