// SPDX-License-Identifier: Apache-2.0

import { partitionPoint } from "../../base/partition-point.ts";
import type { Segment } from "./segment.ts";

/** Finds segments by their entries without visiting the earlier ones, of which a year has millions. */
export class SegmentIndex<S extends Segment> {
  readonly all: readonly S[];
  /** For each segment, the last entry of it and all before it. Segments overlap, so their own ends are not in order. */
  readonly #reached: number[] = [];

  /** @param segments by their first index */
  constructor(segments: readonly S[]) {
    this.all = segments;
    for (const { lastIndex } of segments)
      this.#reached.push(Math.max(lastIndex, this.#reached.at(-1) ?? 0));
  }

  /** The segments that have any of the entries from `first` to `last`, by their first index. */
  *overlapping(first: number, last: number): Generator<S> {
    for (let at = partitionPoint(this.#reached, (index) => index < first); ; at++) {
      const segment = this.all[at];
      if (segment === undefined || segment.firstIndex > last) return;
      if (segment.lastIndex >= first) yield segment;
    }
  }
}
