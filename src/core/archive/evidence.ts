// SPDX-License-Identifier: Apache-2.0
//
// A copy of a member's disk has the same cluster ID, member ID and timeline ID, so a file's name
// cannot say who wrote it. Its last entry can: two logs differ in every request after their fork.

import type { Segment } from "./segment.ts";

/** A committed entry, as far as a backup or a segment describes it. */
export interface LogEnd {
  readonly revision: number;
  readonly index?: number | undefined;
  readonly term?: number | undefined;
  readonly fingerprint?: number | undefined;
}

/** An entry of a member's WAL. */
export interface LogEntry {
  readonly term: number;
  readonly fingerprint: number;
}

export function endOf({ lastIndex: index, revision, fingerprint }: Segment) {
  return { index, revision, fingerprint };
}

/** Whether a file ends after this state, which must be from a linearizable read after the listing. */
export function isAhead(end: LogEnd, applied: { index: number; revision: number }): boolean {
  return end.revision > applied.revision || (end.index ?? 0) > applied.index;
}

/**
 * Whether a file ends with another entry than the member's. Terms alone do not suffice, because two
 * copies that restart both go on to the next term.
 * @param entry undefined if the WAL no longer has it; the file then counts as the member's own
 */
export function contradicts({ term, fingerprint }: LogEnd, entry: LogEntry | undefined): boolean {
  if (entry === undefined) return false;
  return (
    (term !== undefined && term !== entry.term) ||
    (fingerprint !== undefined && fingerprint !== entry.fingerprint)
  );
}

/** The segments that stand for all others: the last of each run, and those that end at one index. */
export function tipsOf<S extends Segment>(segments: readonly S[]): S[] {
  const starts = new Set(segments.map(({ memberId, firstIndex }) => `${memberId} ${firstIndex}`));
  const endings = Map.groupBy(
    segments,
    ({ memberId, lastIndex }) => `${memberId} ${lastIndex + 1}`,
  );
  return [...endings].flatMap(([next, ending]) =>
    starts.has(next) && ending.length === 1 ? [] : ending,
  );
}

/** A rule for one field of two entries of a log, of which the second is `distance` entries later. */
type LogRule = (first: number, second: number, distance: number) => boolean;

const addsAtMostOnePerEntry: LogRule = (first, second, distance) =>
  first <= second && second <= first + distance;
const isSameAtOneIndex: LogRule = (first, second, distance) => distance > 0 || first === second;
const neverDecreases: LogRule = (first, second) => first <= second;

/** Two files that cannot be of one log. A field that is 0 is unknown. */
export function conflictAmong<E extends LogEnd & { readonly index: number }>(
  ends: readonly E[],
): [E, E] | undefined {
  const byIndex = ends.toSorted((a, b) => a.index - b.index);
  const violation = (field: keyof LogEnd, holds: LogRule): [E, E] | undefined => {
    let before: E | undefined;
    for (const end of byIndex.filter((each) => each[field])) {
      if (before && !holds(before[field] ?? 0, end[field] ?? 0, end.index - before.index))
        return [before, end];
      before = end;
    }
    return undefined;
  };
  return (
    violation("revision", addsAtMostOnePerEntry) ??
    violation("term", isSameAtOneIndex) ??
    violation("term", neverDecreases) ??
    violation("fingerprint", isSameAtOneIndex)
  );
}

/** Pairs of one member's segments that share an entry: it has lost its directory, or has a copy. */
export function overlapsAmong<S extends Segment>(byFirstIndex: readonly S[]): [S, S][] {
  const furthest = new Map<bigint, S>();
  return byFirstIndex.flatMap((segment): [S, S][] => {
    const before = furthest.get(segment.memberId);
    if (segment.lastIndex > (before?.lastIndex ?? 0)) furthest.set(segment.memberId, segment);
    return before !== undefined && before.lastIndex >= segment.firstIndex
      ? [[before, segment]]
      : [];
  });
}
