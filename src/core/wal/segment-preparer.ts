// SPDX-License-Identifier: Apache-2.0

import type { Disk, DiskFile } from "../../base/contracts/disk.ts";
import { FILE_MODE } from "../../base/file-modes.ts";

/** Written and synced in one step: small enough not to delay concurrent commits. */
const STEP_BYTES = 1 << 20;
/** Bytes prepared for each byte used of the current segment. */
const PACE = 2;

export interface PreparedSegment {
  readonly file: DiskFile;
  readonly path: string;
  /** Up to here the file has allocated blocks, all zero. */
  readonly filledBytes: number;
}

/**
 * Prepares the next segment while the current one is in use: a file of full length whose blocks are
 * written with zeros, because syncing overwritten blocks is about a third cheaper than allocating
 * new ones. The work keeps pace with the current segment, two bytes for one. So it is done half way
 * through, costs nothing without writes, and never comes all at once. The names `0.tmp` and `1.tmp`
 * alternate, as in etcd.
 */
export class SegmentPreparer {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #segmentBytes: number;
  #count = 0;
  #file: DiskFile | undefined;
  #path = "";
  #filled = 0;
  #target = 0;
  #skipped = 0;
  #step: Promise<void> | undefined;
  #isGivenUp = false;
  #isHeld = false;

  constructor(disk: Disk, directory: string, segmentBytes: number) {
    this.#disk = disk;
    this.#directory = directory;
    this.#segmentBytes = segmentBytes;
    for (const name of ["0.tmp", "1.tmp"]) disk.removeTree(`${directory}/${name}`);
  }

  /** Continues preparing for `usedBytes` of the current segment. Does not throw. */
  advance(usedBytes: number): void {
    this.#target = Math.min(this.#segmentBytes, (usedBytes - this.#skipped) * PACE);
    if (this.#step !== undefined || this.#isGivenUp || this.#isHeld) return;
    if (this.#filled < this.#target) this.#step = this.#run();
  }

  /** So many bytes of the current segment are no reason to prepare the next one. */
  skip(bytes: number): void {
    this.#skipped += bytes;
  }

  /** Stops after the running step; when it settles, `take` may be called. */
  async hold(): Promise<void> {
    this.#isHeld = true;
    await this.#step;
  }

  get isBusy(): boolean {
    return this.#step !== undefined;
  }

  /** The file as far as it was prepared. If preparing failed, `create` throws here. */
  take(): PreparedSegment {
    const file = this.#file ?? this.#create();
    const prepared = { file, path: this.#path, filledBytes: this.#filled };
    this.#file = undefined;
    this.#filled = 0;
    this.#target = 0;
    this.#skipped = 0;
    this.#isGivenUp = false;
    this.#isHeld = false;
    return prepared;
  }

  /** Removes a prepared segment that was not taken. */
  discard(): void {
    this.#isGivenUp = true;
    if (this.#file === undefined) return;
    this.#file.close();
    this.#file = undefined;
    this.#filled = 0;
    this.#disk.removeTree(this.#path);
  }

  async #run(): Promise<void> {
    try {
      while (this.#filled < this.#target && !this.#isGivenUp && !this.#isHeld) {
        const file = this.#file ?? this.#create();
        const size = Math.min(STEP_BYTES, this.#segmentBytes - this.#filled);
        await file.fillZeros(this.#filled, size);
        if (this.#isGivenUp) return;
        await file.datasync();
        this.#filled += size;
      }
    } catch {
      this.#giveUp();
    } finally {
      this.#step = undefined;
    }
  }

  /**
   * Preparing is optional. If the disk is really full or broken, creating or writing the segment
   * will fail with the error that counts.
   */
  #giveUp(): void {
    try {
      this.discard();
    } catch {
      // The same disk failed again; the next preparation overwrites the left-over file.
      this.#file = undefined;
      this.#filled = 0;
    }
  }

  #create(): DiskFile {
    this.#path = `${this.#directory}/${this.#count++ % 2}.tmp`;
    const file = this.#disk.open(this.#path, "create", FILE_MODE);
    this.#file = file;
    this.#filled = 0;
    file.truncate(this.#segmentBytes);
    return file;
  }
}
