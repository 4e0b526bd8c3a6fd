// SPDX-License-Identifier: Apache-2.0
//
// `member/bucket-position` is a JSON file with the last entry that the bucket could restore. A member
// that restarts while the bucket is unreachable knows from it how far the bucket is behind.

import { type Disk, DiskError } from "../../base/contracts/disk.ts";
import { FILE_MODE } from "../../base/file-modes.ts";
import { readSmallFile } from "../../base/small-file.ts";
import { type Base, hasNext, type Restorable, type Segment } from "../../core/archive/index.ts";

/** While the bucket lacks a backup, further segments count only from the next comparison on. */
const WAITING_MAX = 20_000;

export interface BucketPositionOptions {
  readonly url: string;
  readonly path: string;
  readonly changed: (restorable: Restorable) => void;
  readonly disk: Disk;
}

/** Follows the end of the newest chain in a bucket. Blocks on the disk. */
export class BucketPosition {
  readonly #options: BucketPositionOptions;
  #end: Restorable;
  /** Segments in the bucket that end later, but continue no backup yet. */
  #waiting: Segment[] = [];

  /** For a new bucket, the lag counts from `nowMs`. */
  constructor(options: BucketPositionOptions, nowMs: number) {
    this.#options = options;
    this.#end = this.#read() ?? { index: 0, unixMs: nowMs };
    this.#advance();
  }

  /** The result of a listing. It can move the end back, if objects were lost. */
  listed(newest: Pick<Base, "index" | "unixMs"> | undefined, segments: readonly Segment[]): void {
    this.#end = { index: newest?.index ?? 0, unixMs: (newest ?? this.#end).unixMs };
    this.#waiting = [...segments];
    this.#advance();
  }

  uploadedBackup({ index, unixMs }: Restorable): void {
    if (index > this.#end.index) this.#end = { index, unixMs };
    this.#advance();
  }

  uploadedSegment(segment: Segment): void {
    if (this.#waiting.length < WAITING_MAX) this.#waiting.push(segment);
    this.#advance();
  }

  #advance(): void {
    for (const segment of this.#waiting.sort((a, b) => a.firstIndex - b.firstIndex)) {
      if (this.#end.index > 0 && hasNext(this.#end.index, segment))
        this.#end = { index: segment.lastIndex, unixMs: segment.unixMs };
    }
    this.#waiting = this.#waiting.filter(({ lastIndex }) => lastIndex > this.#end.index);
    this.#options.changed(this.#end);
    this.#write();
  }

  #read(): Restorable | undefined {
    const { disk, path, url } = this.#options;
    try {
      const { bucket, index, unixMs } = JSON.parse(readSmallFile(disk, path));
      return bucket === url && [index, unixMs].every(Number.isFinite)
        ? { index, unixMs }
        : undefined;
    } catch {
      return undefined;
    }
  }

  /** Not synced, and a failure is ignored: an outdated file only makes the lag seem higher. */
  #write(): void {
    const { disk, path, url } = this.#options;
    try {
      const file = disk.open(`${path}.tmp`, "create", FILE_MODE);
      try {
        file.write(Buffer.from(`${JSON.stringify({ bucket: url, ...this.#end })}\n`), 0);
      } finally {
        file.close();
      }
      disk.rename(file.path, path);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
    }
  }
}
