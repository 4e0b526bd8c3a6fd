// SPDX-License-Identifier: Apache-2.0

import { crc32c } from "../../base/crc32c.ts";

/**
 * Identifies one Raft log: `CLUSTER.GENERATION.TAG`. A cluster ID alone counts as generation 0: see
 * `old-backups.ts`.
 */
export type TimelineId = string;

/** A regular expression without groups. */
export const TIMELINE_PATTERN = String.raw`[0-9a-f]{1,16}(?:\.\d{1,9}\.[0-9a-f]{1,16})?`;
/** The generation of a cluster that began empty. Higher ones began with the state of another timeline. */
export const EMPTY_GENERATION = 1;

/** The forks in a row that `isForkOf` follows. A file's name can have any generation. */
const FORKS_MAX = 1000;

const TIMELINE = new RegExp(`^${TIMELINE_PATTERN}$`);

export function isTimelineId(text: unknown): text is TimelineId {
  return typeof text === "string" && TIMELINE.test(text);
}

export function timelineId(clusterId: bigint, generation: number, tag: number): TimelineId {
  return `${clusterId.toString(16)}.${generation}.${tag.toString(16)}`;
}

export function clusterOf(timeline: TimelineId): bigint {
  return BigInt(`0x${timeline.split(".")[0]}`);
}

export function generationOf(timeline: TimelineId): number {
  return Number(timeline.split(".")[1] ?? 0);
}

/** The timeline that branches off this one. Without a tag, every member computes the same. */
export function nextTimeline(
  timeline: TimelineId,
  tag = crc32c(new TextEncoder().encode(timeline)),
): TimelineId {
  const generation = Math.max(generationOf(timeline), EMPTY_GENERATION) + 1;
  return timelineId(clusterOf(timeline), generation, tag);
}

/** Whether a member of `ancestor` reaches this ID by forks alone. It needs no record of a branch point. */
export function isForkOf(timeline: TimelineId, ancestor: TimelineId): boolean {
  const forks = generationOf(timeline) - Math.max(generationOf(ancestor), EMPTY_GENERATION);
  if (forks < 1 || forks > FORKS_MAX) return false;
  let reached = ancestor;
  for (let fork = 0; fork < forks; fork++) reached = nextTimeline(reached);
  return reached === timeline;
}

/** The ID on which the members of one cluster converge. */
export function highestTimeline(timelines: readonly TimelineId[]): TimelineId | undefined {
  return timelines.toSorted((a, b) => generationOf(a) - generationOf(b) || (a < b ? -1 : 1)).at(-1);
}
