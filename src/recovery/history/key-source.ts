// SPDX-License-Identifier: Apache-2.0

import type { KeyValue } from "../../api/gen/mvccpb.ts";
import { compareBytes } from "../../base/bytes.ts";
import type { KeyRange } from "../../base/key-range.ts";

/** The keys of one revision, from a cluster, a snapshot or an archive. */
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

/** Opens a source for the duration of some work. */
export type OpenKeys = (work: (keys: KeySource) => Promise<void>) => Promise<void>;

/** The pairs of a range of the source, one at a time. */
export async function* eachPair(source: KeySource, range: KeyRange): AsyncGenerator<KeyValue> {
  for await (const kvs of source.pieces(range)) yield* kvs;
}

/** Each key that either source has in a range, in order, with its pair in each. */
export async function* pairsByKey(first: KeySource, second: KeySource, range: KeyRange) {
  const [ones, others] = [eachPair(first, range), eachPair(second, range)];
  try {
    let [one, other] = [await nextOf(ones), await nextOf(others)];
    for (let lower = one ?? other; lower !== undefined; lower = one ?? other) {
      const order = one && other ? compareBytes(one.key, other.key) : one ? -1 : 1;
      const { key } = order > 0 && other ? other : lower;
      yield { key, one: order <= 0 ? one : undefined, other: order >= 0 ? other : undefined };
      if (order <= 0) one = await nextOf(ones);
      if (order >= 0) other = await nextOf(others);
    }
  } finally {
    await Promise.all([ones.return(undefined), others.return(undefined)]);
  }
}

async function nextOf(pairs: AsyncGenerator<KeyValue>): Promise<KeyValue | undefined> {
  const step = await pairs.next();
  return step.done === true ? undefined : step.value;
}
