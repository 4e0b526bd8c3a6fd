// SPDX-License-Identifier: Apache-2.0

import type { ByteSource } from "../../core/bolt/index.ts";

/** The progress of long work, in bytes unless it names another unit. */
export type ReportProgress = (done: number, total: number, unit?: "revisions") => void;

const REPORT_BYTES = 4 << 20;

/** Passes on progress only every few megabytes. */
export function throttleProgress(report: ReportProgress): ReportProgress {
  let told = 0;
  return (done, total) => {
    if (done - told < REPORT_BYTES) return;
    told = done;
    report(done, total);
  };
}

/** A file that reports the progress of work that reads it completely, possibly several times. */
export class CountedSource implements ByteSource {
  readonly #source: ByteSource;
  readonly #total: number;
  readonly #report: ReportProgress;
  #done = 0;

  constructor(source: ByteSource, passes: number, report: ReportProgress) {
    this.#source = source;
    this.#total = source.size() * passes;
    this.#report = throttleProgress(report);
  }

  get path(): string {
    return this.#source.path;
  }

  size(): number {
    return this.#source.size();
  }

  readInto(target: Uint8Array, position: number): number {
    const count = this.#source.readInto(target, position);
    this.#done = Math.min(this.#done + count, this.#total);
    this.#report(this.#done, this.#total);
    return count;
  }
}
