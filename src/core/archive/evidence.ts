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

/** Whether a file is of a member's own log. Only `own` permits a deletion. */
export type Verdict = "own" | "foreign" | "unknown";

export function endOf({ lastIndex: index, revision, fingerprint }: Segment) {
  return { index, revision, fingerprint };
}

/** Whether a file ends after this state, which must be from a linearizable read after the listing. */
export function isAhead(end: LogEnd, applied: { index: number; revision: number }): boolean {
  return end.revision > applied.revision || (end.index ?? 0) > applied.index;
}

/**
 * An equal term proves nothing, because two copies that restart both go on to the next term.
 * @param entry the member's entry at the file's index; undefined if the WAL no longer has it
 */
export function verdictOn({ term, fingerprint }: LogEnd, entry: LogEntry | undefined): Verdict {
  if (entry === undefined) return "unknown";
  if (term !== undefined && term !== entry.term) return "foreign";
  if (fingerprint === undefined) return "unknown";
  return fingerprint === entry.fingerprint ? "own" : "foreign";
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

/** Two files that cannot be of one log. A revision of 0 is unknown. */
export function conflictAmong<E extends LogEnd & { readonly index: number }>(
  ends: readonly E[],
): [E, E] | undefined {
  const byIndex = ends.toSorted((a, b) => a.index - b.index);
  const conflictIn = (field: keyof LogEnd, growth: (entries: number) => [number, number]) => {
    let before: E | undefined;
    for (const end of byIndex.filter((each) => each[field])) {
      const [least, most] = growth(end.index - (before ?? end).index);
      const added = (end[field] ?? 0) - ((before ?? end)[field] ?? 0);
      if (before !== undefined && (added < least || added > most)) return [before, end] as [E, E];
      before = end;
    }
    return undefined;
  };
  return (
    conflictIn("revision", (entries) => [0, entries]) ??
    conflictIn("term", (entries) => [0, entries && Infinity]) ??
    conflictIn("fingerprint", (entries) => (entries === 0 ? [0, 0] : [-Infinity, Infinity]))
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
