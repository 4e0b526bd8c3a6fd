// SPDX-License-Identifier: Apache-2.0

import type { DiskFile } from "../base/contracts/disk.ts";
import { RunSorter } from "./run-sorter.ts";
import { NO_TABLE, Segment } from "./segment.ts";

/**
 * Writes the rows of two alternating segments in order. While one is sorted, the other one is
 * filled; the rows of both stay readable.
 */
export interface Sorter {
  readonly segments: readonly [Segment, Segment];
  /** Starts writing the rows of a segment, which does not change until `settle`. */
  sort(segment: Segment): void;
  /** Returns once they are written. */
  settle(segment: Segment): void;
  /**
   * Returns all records in order, segment by segment; each is valid until the next one is
   * requested. Called once, when both segments are settled; `next` is the one that would be filled
   * now.
   */
  drain(next: Segment): Generator<Segment>;
  /** Stops all work. */
  close(): void;
}

export function createSegments(recordBytes: number): [Segment, Segment] {
  return [Segment.create(recordBytes), Segment.create(recordBytes)];
}

/** Sorts at once, in this thread. */
export class SorterHere implements Sorter {
  readonly segments: readonly [Segment, Segment];
  readonly #sorter: RunSorter;

  /** `file` is empty, and nothing else uses it. */
  constructor(file: DiskFile, recordBytes: number) {
    this.segments = createSegments(recordBytes);
    this.#sorter = new RunSorter(file);
  }

  sort(segment: Segment): void {
    this.#sorter.sort(segment);
  }

  settle(): void {}

  *drain(segment: Segment): Generator<Segment> {
    for (;;) {
      this.#sorter.fill(segment);
      if (segment.table === NO_TABLE) return;
      yield segment;
    }
  }

  close(): void {}
}
