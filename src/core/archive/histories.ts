// SPDX-License-Identifier: Apache-2.0
//
// Which history a restore means, judged by the names of the files.

import type { HistoryId } from "./history-id.ts";

/** More than a cluster writes between a backup and its end. */
export const REVISIONS_AHEAD = 1_000_000_000;

/** The point to which an archive is replayed. */
export type Target =
  /** The state right after the entry that created this revision. */
  | { readonly kind: "revision"; readonly revision: number }
  | { readonly kind: "time"; readonly unixMs: number }
  | { readonly kind: "latest" };

/** What the files show of one history. */
export interface HistorySpan {
  readonly history: HistoryId;
  readonly firstMs: number;
  readonly lastMs: number;
  /** Both are 0 if no file has a revision. */
  readonly lowestRevision: number;
  readonly highestRevision: number;
}

/** A backup or a segment. */
interface HistoryFile {
  readonly history: HistoryId;
  readonly unixMs: number;
  /** 0 if unknown. */
  readonly revision: number;
}

/** In the order in which they began. */
export function historySpans(files: readonly HistoryFile[]): HistorySpan[] {
  const spans = new Map<HistoryId, HistorySpan>();
  for (const { history, unixMs, revision } of files) {
    const known = spans.get(history);
    const lowest = known?.lowestRevision || revision;
    spans.set(history, {
      history,
      firstMs: Math.min(known?.firstMs ?? unixMs, unixMs),
      lastMs: Math.max(known?.lastMs ?? unixMs, unixMs),
      lowestRevision: Math.min(lowest, revision || lowest),
      highestRevision: Math.max(known?.highestRevision ?? 0, revision),
    });
  }
  return [...spans.values()].sort((a, b) => a.firstMs - b.firstMs);
}

/**
 * The histories that a target could mean. A restore needs exactly one. That a history began after
 * another had ended does not show that it continues that one: it may be of an unrelated cluster.
 */
export function historiesFor(spans: readonly HistorySpan[], target: Target): HistorySpan[] {
  if (target.kind === "latest") return [...spans];
  if (target.kind === "revision") return spans.filter((span) => had(span, target.revision));
  const begun = spans.filter(({ firstMs }) => firstMs <= target.unixMs);
  // One that ran next to these may have lost its earlier files. Backups' names have whole seconds.
  const endMs = Math.max(...begun.map(({ lastMs }) => lastMs - (lastMs % 1000)));
  return spans.filter((span) => begun.includes(span) || span.firstMs < endMs);
}

/** The files do not show where a history began: retention deletes the first ones. Only a bump does. */
function had({ lowestRevision, highestRevision }: HistorySpan, revision: number): boolean {
  const first = lowestRevision - (lowestRevision % REVISIONS_AHEAD);
  return first <= revision && revision <= highestRevision;
}

/**
 * The bump that takes a revision well above the highest one that clients may have seen. It is a
 * multiple of the default, so that members which see slightly different files compute the same.
 */
export function bumpAbove(revision: number, highestRevision: number): number {
  const steps = Math.round(Math.max(highestRevision - revision, 0) / REVISIONS_AHEAD);
  return (steps + 1) * REVISIONS_AHEAD;
}
