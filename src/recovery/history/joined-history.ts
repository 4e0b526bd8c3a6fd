// SPDX-License-Identifier: Apache-2.0
//
// The one stream of writes behind `changes` and every undo: an archive as far as it goes, and then the cluster's
// own history. The two are joined only if their keys show one history. Otherwise the reader gets a gap.
//
//   archive   41 ... 90
//   cluster         85 ... 95       no gap: the cluster supplies 91 to 95
//   cluster              93 ... 95  `compacted`: 91 to 93 are unknown
//   cluster   2 ... 12              `different`: it was restored, or has lost its data

import type { Reporter } from "../../base/contracts/reporter.ts";
import type { KeyRange } from "../../base/key-range.ts";
import { REVISIONS_AHEAD } from "../../base/revision-key.ts";
import type { Client } from "../../client/index.ts";
import { isOfCluster, timelineOfCluster } from "../read/choose-timeline.ts";
import type { KeyEvent } from "../read/key-event.ts";
import type { ArchiveReader, WithArchive } from "./archive.ts";
import { endOfArchive, type ListedArchive } from "./archive-choice.ts";
import type { ClusterHistory } from "./cluster-history.ts";
import { awaitSegment, endsBeforeHistory } from "./next-segment.ts";
import type { RevisionTimes } from "./revision-times.ts";
import { type LiveRevisions, type Relation, relationOf } from "./same-history.ts";

export const TWO_HISTORIES =
  "the archive and the cluster have different histories, as after a restore or a loss of data";

export interface LiveCluster {
  readonly client: Client;
  /** Time limit for each response. */
  readonly patienceMs: number;
  readonly history: ClusterHistory;
  readonly times: RevisionTimes;
}

export interface HistorySources {
  readonly cluster: LiveCluster;
  /** Undefined to read only the cluster. It is listed first, so that its own cluster cannot have a lower revision. */
  readonly listed: ListedArchive | undefined;
  readonly withArchive: WithArchive;
  readonly reporter: Reporter;
}

/** What the sources have when a reading begins. */
export interface Extent extends LiveRevisions {
  readonly listed: ListedArchive | undefined;
  readonly clusterId: bigint;
  /** The cluster's revision before any wait for the archive. */
  readonly startRevision: number;
  readonly hasWaited: boolean;
}

/** Why the cluster's history does not begin where the archive ends. */
export interface Gap {
  /** `unproven`: no key contradicts the archive, but the cluster may have another history. */
  readonly kind: "compacted" | "unproven" | "different";
  readonly text: string;
  /** The revision after which the cluster's history begins. */
  readonly oldest: number;
}

/** What a reader needs the cluster to share with the archive that it has replayed. */
export interface Claim {
  /** The keys that are compared. The archive's last put and its first keys are compared too. */
  readonly range: KeyRange;
  /** The last revision that it reverts; infinite if that is not known. */
  readonly lastRevision: number;
  /** Whether it only brings back missing keys, so that the cluster may have none of the archive's. */
  readonly isOfMissingKeys?: boolean;
  /** The result of an earlier comparison. */
  readonly known?: Relation | undefined;
  /** Whether the cluster is already known to continue the archive. */
  readonly isContinued?: boolean;
}

/** Sends the archive's part of a reading to its reader, and leaves the archive at its end. */
export type Replay = (archive: ArchiveReader) => Promise<Claim>;

/** Chooses where a reading begins and what a gap means, and receives the cluster's writes. */
export interface HistoryReader {
  readonly range: KeyRange;
  /** Whether it needs changes from before the cluster's history, which only the next segment may have. */
  needsCompacted(listed: ListedArchive, extent: Extent): boolean;
  /** Returns the revision after which only the cluster is read, or how the archive is read first. */
  begin(extent: Extent): Promise<number | Replay>;
  /** Returns the revision after which the cluster is read; undefined to end the reading. */
  resume(archive: ArchiveReader, gap: Gap | undefined, extent: Extent): Promise<number | undefined>;
  /** Receives whole revisions, with the previous pairs. */
  add(events: readonly KeyEvent[]): void | Promise<void>;
}

export async function readHistory(sources: HistorySources, reader: HistoryReader): Promise<void> {
  const { cluster, withArchive } = sources;
  const extent = await extentOf(sources, reader);
  const start = await reader.begin(extent);
  const after =
    typeof start === "number"
      ? start
      : await withArchive(async (archive) => {
          const gap = await gapAfter(archive, await start(archive), cluster, extent);
          return reader.resume(archive, gap, extent);
        });
  if (after === undefined) return;
  for await (const events of cluster.history.changes(reader.range, after, true))
    await reader.add(events);
}

/** Waits for the next segment if only that can have changes which the reader needs. */
async function extentOf({ cluster, listed }: HistorySources, reader: HistoryReader) {
  const facts = async () => {
    const { current, clusterId } = await cluster.history.read(reader.range.key);
    return { current, clusterId, oldest: await cluster.history.oldest(reader.range.key) };
  };
  const live = await facts();
  const first: Extent = { ...live, listed, startRevision: live.current, hasWaited: false };
  if (!listed || !endsBeforeHistory(listed, live) || !reader.needsCompacted(listed, first))
    return first;
  const later = await awaitSegment(listed, live.clusterId, live.current);
  return { ...first, ...(await facts()), listed: later, hasWaited: true };
}

/** The timeline of the running cluster. */
export function catalogOf({ all, timeline }: ListedArchive, { clusterId }: Extent) {
  return timelineOfCluster(all, clusterId, timeline);
}

async function gapAfter(
  archive: ArchiveReader,
  { range, lastRevision, isOfMissingKeys, known, isContinued }: Claim,
  cluster: LiveCluster,
  extent: Extent,
): Promise<Gap | undefined> {
  if (isContinued) return undefined;
  const { revision } = archive;
  const catalog = extent.listed && catalogOf(extent.listed, extent);
  const highest = (catalog && endOfArchive(catalog)?.revision) ?? 0;
  const relation =
    known?.kind === "different"
      ? known
      : await relationOf(archive, highest, { ...cluster, range }, extent);
  if (relation.kind === "same") return undefined;
  // A compaction may have followed the start of the reading.
  const oldest = await cluster.history.oldest(range.key);
  const gap = (kind: Gap["kind"], text: string): Gap => ({ kind, text, oldest });
  if (relation.kind === "different")
    return gap("different", `${TWO_HISTORIES}: ${relation.evidence}`);
  const isOtherCluster = catalog !== undefined && !isOfCluster(catalog, extent.clusterId);
  const wasRestored = oldest - revision > REVISIONS_AHEAD / 2 || isOtherCluster;
  if (wasRestored && relation.sharedRevision < Math.min(lastRevision, revision))
    return gap(
      "unproven",
      "the cluster has been restored or replaced, and its keys do not show that it has the archive's history",
    );
  // A reader that needs later revisions too gets a better message from the missing ones.
  if (relation.isDisjoint && !isOfMissingKeys && lastRevision <= revision)
    return gap(
      "unproven",
      `the cluster has none of the keys of the archive's revision ${revision}, and may have another history`,
    );
  return gap("compacted", `the changes in revisions ${revision + 1} to ${oldest}`);
}
