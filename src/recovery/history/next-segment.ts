// SPDX-License-Identifier: Apache-2.0
//
// An archive is a few seconds behind its cluster, so a compaction can remove changes that only the next segment has.

import { setTimeout as sleep } from "node:timers/promises";
import { REVISIONS_AHEAD } from "../../base/revision-key.ts";
import { isOfCluster, timelineOfCluster } from "../read/choose-timeline.ts";
import { endOfArchive, type ListedArchive, listAgain } from "./archive-choice.ts";

/** By default, an archive gets a segment every 10 s. */
const SEGMENT_WAIT = { totalMs: 15_000, pollMs: 500 };

/** Whether the cluster has compacted changes that the next segment may have. */
export function endsBeforeHistory(
  { all, timeline }: ListedArchive,
  { clusterId, oldest }: { readonly clusterId: bigint; readonly oldest: number },
): boolean {
  const catalog = timelineOfCluster(all, clusterId, timeline);
  const { revision: end = Infinity } = endOfArchive(catalog) ?? {};
  return end < oldest && oldest - end < REVISIONS_AHEAD / 2 && isOfCluster(catalog, clusterId);
}

/** Lists the files again until they reach a revision of the cluster, or the time is up. */
export async function awaitSegment(
  first: ListedArchive,
  clusterId: bigint,
  revision: number,
): Promise<ListedArchive> {
  const deadlineMs = performance.now() + SEGMENT_WAIT.totalMs;
  for (let listed = first; ; await sleep(SEGMENT_WAIT.pollMs)) {
    listed = await listAgain(listed);
    const end = endOfArchive(timelineOfCluster(listed.all, clusterId, listed.timeline));
    if ((end?.revision ?? 0) >= revision || performance.now() >= deadlineMs) return listed;
  }
}
