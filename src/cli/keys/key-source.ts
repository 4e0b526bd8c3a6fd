// SPDX-License-Identifier: Apache-2.0

import type { KeyValue } from "../../api/gen/mvccpb.ts";
import type { KeyRange } from "../key-range.ts";

/** The keys of one revision, from a cluster or a snapshot. */
export interface KeySource {
  readonly revision: number;
  /**
   * The pairs of a range in key order, in parts of at most a few megabytes, or one pair. With
   * `namesOnly`, only keys.
   */
  pieces(range: KeyRange, namesOnly?: boolean): AsyncIterable<readonly KeyValue[]>;
  /** The earlier versions and the deletions in a range that a compaction would remove. */
  superseded(range: KeyRange): AsyncIterable<{ readonly key: Uint8Array; readonly bytes: number }>;
}

/** The pairs of a range of the source, one at a time. */
export async function* eachPair(source: KeySource, range: KeyRange): AsyncGenerator<KeyValue> {
  for await (const kvs of source.pieces(range)) yield* kvs;
}
