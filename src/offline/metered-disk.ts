// SPDX-License-Identifier: Apache-2.0

import { join, resolve } from "node:path";
import type { Disk, DiskFile, OpenMode } from "../base/contracts/disk.ts";
import { ForwardingDisk, ForwardingFile } from "../base/forwarding-disk.ts";
import type { ReportProgress } from "../member/conversion/progress.ts";

/** The files to be read, and how many times. For a directory, the files in it. */
export interface Passes {
  readonly path: string;
  readonly times: number;
}

/**
 * A disk that reports the progress after each read. That is an estimate: the end of a WAL's last
 * segment is empty and not read, and corruption ends the work early.
 */
export class MeteredDisk extends ForwardingDisk {
  readonly #total: number;
  readonly #report: ReportProgress;
  #done = 0;

  constructor(disk: Disk, passes: readonly Passes[], report: ReportProgress) {
    super(disk);
    this.#report = report;
    this.#total = passes.reduce(
      (sum, { path, times }) => sum + times * bytesOf(disk, resolve(path)),
      0,
    );
  }

  override open(path: string, mode: OpenMode, permissions?: number): DiskFile {
    const file = super.open(path, mode, permissions);
    return new MeteredFile(file, (bytes) => {
      this.#done = Math.min(this.#done + bytes, this.#total);
      this.#report(this.#done, this.#total);
    });
  }
}

function bytesOf(disk: Disk, path: string): number {
  try {
    const stat = disk.stat(path);
    if (stat?.isDirectory !== true) return stat?.size ?? 0;
    const files = disk.list(path).map((name) => disk.stat(join(path, name)));
    return files.reduce((sum, file) => sum + (file?.isDirectory === false ? file.size : 0), 0);
  } catch {
    // Unknown size; reading it will report the error.
    return 0;
  }
}

class MeteredFile extends ForwardingFile {
  readonly #count: (bytes: number) => void;

  constructor(file: DiskFile, count: (bytes: number) => void) {
    super(file);
    this.#count = count;
  }

  override read(position: number, length: number): Uint8Array {
    const bytes = super.read(position, length);
    this.#count(bytes.length);
    return bytes;
  }

  override readInto(target: Uint8Array, position: number): number {
    const bytes = super.readInto(target, position);
    this.#count(bytes);
    return bytes;
  }
}
