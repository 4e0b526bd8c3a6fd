// SPDX-License-Identifier: Apache-2.0

import type { Base } from "./chains.ts";
import type { Segment } from "./segment.ts";
import type { TimelineId } from "./timeline-id.ts";

export const CAUSES = ["bootstrapped", "restored", "forced", "forked"] as const;

/** How a timeline began, as recorded at that moment. */
export interface BranchPoint {
  readonly cause: (typeof CAUSES)[number];
  /** Undefined for a bootstrap, and for a snapshot that does not name its timeline. */
  readonly parent: TimelineId | undefined;
  /** The state that it took over, before any bump. For a fork, the state when that was noticed. */
  readonly index: number;
  readonly revision: number;
  readonly unixMs: number;
}

/** What the names of its files show of one timeline. */
export interface TimelineSpan {
  readonly timeline: TimelineId;
  readonly firstMs: number;
  readonly lastMs: number;
  readonly lastIndex: number;
  /** The latest time of the files that end at `lastIndex`. */
  readonly endMs: number;
  /** Undefined if an earlier release began it, or the files were copied without their records. */
  readonly branchPoint: BranchPoint | undefined;
  /** Also true if the record of its branch point is only listed, since members may not read a bucket. */
  readonly hasBranchPoint: boolean;
  /** The lowest and the highest revision are 0 if no file has a revision. */
  readonly lowestRevision: number;
  readonly highestRevision: number;
  /** The times of its backups, in ascending order. */
  readonly backupsMs: readonly number[];
  /** The median time between two backups of one member; undefined unless a member has two. */
  readonly intervalMs: number | undefined;
}

interface Backup extends Base {
  /** Undefined without a record. */
  readonly memberId?: bigint | undefined;
}

/** Sums up the files of a directory or a bucket, without keeping the segments. */
export class TimelineSpans {
  readonly #backups: Map<TimelineId | undefined, Backup[]>;
  readonly #spans = new Map<
    TimelineId,
    Omit<TimelineSpan, "branchPoint" | "hasBranchPoint" | "backupsMs" | "intervalMs">
  >();
  readonly #listed: ReadonlySet<TimelineId>;

  /** @param listed timelines that have a record of their branch point, which `list` may not get */
  constructor(backups: readonly Backup[], listed: ReadonlySet<TimelineId> = new Set()) {
    this.#listed = listed;
    const byTime = backups.toSorted((a, b) => a.unixMs - b.unixMs);
    this.#backups = Map.groupBy(byTime, ({ timeline }) => timeline);
    for (const { timeline, unixMs, index, revision } of backups)
      if (timeline !== undefined) this.#add(timeline, unixMs, index, revision);
  }

  addSegments(segments: readonly Segment[]): this {
    for (const { timeline, unixMs, lastIndex, revision } of segments)
      this.#add(timeline, unixMs, lastIndex, revision);
    return this;
  }

  /** In the order in which they began. Within a second an unused one is first, so that it is replaced. */
  list(branchPoints: readonly (BranchPoint & { readonly timeline: TimelineId | undefined })[]) {
    const spans = [...this.#spans.values()].map((span): TimelineSpan => {
      const branchPoint = branchPoints.find(({ timeline }) => timeline === span.timeline);
      const backups = this.#backups.get(span.timeline) ?? [];
      const firstMs = Math.min(span.firstMs, branchPoint?.unixMs ?? Infinity);
      const backupsMs = backups.map(({ unixMs }) => unixMs);
      const hasBranchPoint = branchPoint !== undefined || this.#listed.has(span.timeline);
      return {
        ...span,
        branchPoint,
        hasBranchPoint,
        firstMs,
        backupsMs,
        intervalMs: intervalOf(backups),
      };
    });
    return spans.sort(
      (a, b) =>
        secondOf(a.firstMs) - secondOf(b.firstMs) ||
        Number(isUnused(b)) - Number(isUnused(a)) ||
        a.firstMs - b.firstMs,
    );
  }

  #add(timeline: TimelineId, unixMs: number, index: number, revision: number): void {
    const known = this.#spans.get(timeline);
    const lowest = known?.lowestRevision || revision;
    const isLast = known === undefined || (index - known.lastIndex || unixMs - known.endMs) > 0;
    this.#spans.set(timeline, {
      timeline,
      lastIndex: isLast ? index : known.lastIndex,
      endMs: isLast ? unixMs : known.endMs,
      firstMs: Math.min(known?.firstMs ?? unixMs, unixMs),
      lastMs: Math.max(known?.lastMs ?? unixMs, unixMs),
      lowestRevision: Math.min(lowest, revision || lowest),
      highestRevision: Math.max(known?.highestRevision ?? 0, revision),
    });
  }
}

function intervalOf(byTime: readonly Backup[]): number | undefined {
  const previousMs = new Map<bigint, number>();
  const gaps: number[] = [];
  for (const { memberId, unixMs } of byTime) {
    if (memberId === undefined) continue;
    const gap = unixMs - (previousMs.get(memberId) ?? unixMs);
    if (gap > 0) gaps.push(gap);
    previousMs.set(memberId, unixMs);
  }
  return gaps.sort((a, b) => a - b)[Math.floor(gaps.length / 2)];
}

/** The names of backups have whole seconds, so a backup may seem older than an earlier segment. */
export function secondOf(unixMs: number): number {
  return Math.floor(unixMs / 1000);
}

/** Whether no key was ever written. */
export function isUnused({ highestRevision }: TimelineSpan): boolean {
  return highestRevision === 1;
}
