// SPDX-License-Identifier: Apache-2.0

import { crc32c } from "../../base/crc32c.ts";

/**
 * Identifies one Raft log: `CLUSTER.GENERATION.TAG`. The logs of earlier releases have only the
 * cluster ID, which counts as generation 0.
 */
export type HistoryId = string;

/** A regular expression without groups. */
export const HISTORY_PATTERN = String.raw`[0-9a-f]{1,16}(?:\.\d{1,9}\.[0-9a-f]{1,16})?`;
/** The generation of a cluster that began empty. Higher ones began with the state of another history. */
export const EMPTY_GENERATION = 1;

const HISTORY = new RegExp(`^${HISTORY_PATTERN}$`);

export function isHistoryId(text: unknown): text is HistoryId {
  return typeof text === "string" && HISTORY.test(text);
}

export function historyId(clusterId: bigint, generation: number, tag: number): HistoryId {
  return `${clusterId.toString(16)}.${generation}.${tag.toString(16)}`;
}

export function clusterOf(history: HistoryId): bigint {
  return BigInt(`0x${history.split(".")[0]}`);
}

export function generationOf(history: HistoryId): number {
  return Number(history.split(".")[1] ?? 0);
}

/** The history that branches off this one. Without a tag, every member computes the same. */
export function nextHistory(
  history: HistoryId,
  tag = crc32c(new TextEncoder().encode(history)),
): HistoryId {
  const generation = Math.max(generationOf(history), EMPTY_GENERATION) + 1;
  return historyId(clusterOf(history), generation, tag);
}

/** The ID on which the members of one cluster converge. */
export function highestHistory(histories: readonly HistoryId[]): HistoryId | undefined {
  return histories.toSorted((a, b) => generationOf(a) - generationOf(b) || (a < b ? -1 : 1)).at(-1);
}

/** 0.2.0 marked the backups of an earlier log with the same cluster ID by the time of its detection. */
export function supersededHistory(clusterId: bigint, supersededMs: number): HistoryId {
  return historyId(clusterId, 0, supersededMs);
}

/** Assigns the segments that were written before such a detection to the superseded history. */
export function withSuperseded<S extends { readonly history: HistoryId; readonly unixMs: number }>(
  segments: readonly S[],
  ofBackups: readonly HistoryId[],
): readonly S[] {
  const superseded = [...new Set(ofBackups)]
    .map((history) => ({ history, parts: history.split(".") }))
    .filter(({ parts }) => parts[1] === "0")
    .map(({ history, parts: [of, , tag = ""] }) => ({ history, of, ms: Number.parseInt(tag, 16) }))
    .sort((a, b) => a.ms - b.ms);
  return segments.map((segment) => {
    const found = superseded.find(({ of, ms }) => of === segment.history && segment.unixMs <= ms);
    return found === undefined ? segment : { ...segment, history: found.history };
  });
}
