// SPDX-License-Identifier: Apache-2.0
//
// A period can span restores. Its writes are then in several timelines, each of which continues the one before.

import { chooseTimeline, timelineOfCluster } from "../read/choose-timeline.ts";
import type { Target } from "../read/target.ts";
import { covers, endOfArchive, isAfter, type ListedArchive } from "./archive-choice.ts";

const LATEST = { kind: "latest" } as const;

type Span = ListedArchive["all"]["timelines"][number];

/** A restore or a gap: the writes before and after it are not one sequence. */
export interface Break {
  readonly text: string;
  /** 0 if it is not known. */
  readonly unixMs: number;
  /** Whether writes are missing there. */
  readonly isGap?: boolean;
}

/** The part of a period that one timeline has. */
export interface Period {
  readonly listed: ListedArchive;
  /** Undefined for the timeline's first backup. */
  readonly since: Target | undefined;
  readonly until: Target;
  /** Undefined for the first period. */
  readonly beginning: Break | undefined;
}

/**
 * The periods from a point up to the latest state, oldest first; none without a backup.
 * @param clusterId of the running cluster, whose timeline is the last one
 */
export function ancestryOf(listed: ListedArchive, since: Target, clusterId?: bigint): Period[] {
  const { all, timeline: wanted } = listed;
  if (all.backups.length === 0) return [];
  const last =
    clusterId === undefined
      ? chooseTimeline(all, LATEST, wanted)
      : timelineOfCluster(all, clusterId, wanted);
  const periods: Period[] = [];
  let [catalog, until]: [typeof last, Target] = [last, LATEST];
  for (;;) {
    const own = { ...listed, timeline: wanted || (catalog.timeline ?? "") };
    const span = all.timelines.find(({ timeline }) => timeline === catalog.timeline);
    const isBefore = catalog.bases.every((base) => isAfter(base, since));
    const parent =
      isBefore && wanted === "" && periods.length < all.timelines.length
        ? parentOf(all.timelines, span)
        : undefined;
    if (span === undefined || parent === undefined) {
      const end = endOfArchive(catalog);
      const isAfterEnd =
        end !== undefined &&
        !isAfter(end, since) &&
        !catalog.bases.some((base) => covers(base, since));
      const start: Target = isAfterEnd ? { kind: "revision", revision: end.revision } : since;
      return [
        { listed: own, since: isBefore ? undefined : start, until, beginning: undefined },
        ...periods,
      ];
    }
    periods.unshift({ listed: own, since: undefined, until, beginning: beginningOf(span, parent) });
    const { parent: named, revision = 0 } = span.branchPoint ?? {};
    const isCut =
      named === parent.timeline &&
      revision >= parent.lowestRevision &&
      revision < parent.highestRevision;
    [catalog, until] = [
      chooseTimeline(all, LATEST, parent.timeline),
      isCut ? { kind: "revision", revision } : LATEST,
    ];
  }
}

/** The recorded parent, or else the timeline that ended last before this one began. */
function parentOf(spans: readonly Span[], span: Span | undefined): Span | undefined {
  if (span === undefined) return undefined;
  const others = spans.filter((each) => each !== span && each.backupsMs.length > 0);
  const ended = others.filter(
    ({ firstMs, lastMs }) => firstMs < span.firstMs && lastMs <= span.firstMs + 1000,
  );
  return (
    others.find(({ timeline }) => timeline === span.branchPoint?.parent) ??
    ended.sort((a, b) => b.lastMs - a.lastMs)[0]
  );
}

function beginningOf({ branchPoint, firstMs, lowestRevision }: Span, parent: Span): Break {
  const what = branchPoint?.parent
    ? `${branchPoint.cause} to the state of revision ${branchPoint.revision}`
    : "restored, or started empty";
  const text = `the cluster was ${what}; its archive goes on at revision ${lowestRevision}, and the earlier one is --timeline ${parent.timeline}`;
  return { text, unixMs: branchPoint?.unixMs ?? firstMs };
}
