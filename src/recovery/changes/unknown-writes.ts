// SPDX-License-Identifier: Apache-2.0
//
// A command may have begun before the history does, or have gone on in a gap. Its known writes then look like
// all of it.
//
//   10:00:01  label ConfigMap a     compacted
//   10:00:01  label ConfigMap b     a change of one part, without a neighbour

import type { Change } from "./change.ts";
import { WINDOW_MS } from "./neighbours.ts";

/** Writes that the sources lack. A time is 0 if it is not known. */
export interface UnknownWrites {
  /** They are between this revision and the next one that was read. */
  readonly revision: number;
  /** None of them is earlier than the one, or later than the other. */
  readonly fromMs: number;
  toMs: number;
}

/**
 * Whether they would be neighbours of a change, if their author fits.
 * @param listed the changes of people
 */
export function mayBelongTo(change: Change, unknown: UnknownWrites, listed: readonly Change[]) {
  const { revision, fromMs, toMs } = unknown;
  const isEarlier = revision < change.first;
  const [from = 0, to] = isEarlier ? [toMs, change.unixMs] : [change.end.unixMs, fromMs];
  if (from > 0 && to - from > WINDOW_MS) return false;
  if (change.isOfKubernetes || change.isTimeExact) return true;
  // Without times, a change in between is a neighbour itself, or ends the search for them.
  const [after, upTo] = isEarlier ? [revision, change.first - 1] : [change.last, revision];
  return !listed.some(
    ({ first, isOfKubernetes }) => !isOfKubernetes && after < first && first <= upTo,
  );
}
