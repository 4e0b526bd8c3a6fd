// SPDX-License-Identifier: Apache-2.0
//
// The timelines of `etcdx backup` in a catalog.

import { type Gap, gapsOf, isRecordedTerm, type TimelineId } from "../../core/archive/index.ts";
import type { Catalog } from "./catalog.ts";

export { hasAuthentication, isRecordedTerm } from "../../core/archive/index.ts";

export interface Coverage {
  readonly timeline: TimelineId;
  /** The latest point that can be restored. */
  readonly end: { readonly revision: number; readonly unixMs: number };
  readonly gaps: readonly Gap[];
  /** The highest revision of its files. It is above the end while no backup follows a gap. */
  readonly highestRevision: number;
  readonly isRecorded: boolean;
}

/** What each timeline that has a backup can restore, in the order in which they began. */
export function coverageOf({ timelines, bases, segments }: Catalog): Coverage[] {
  return timelines.flatMap(({ timeline, highestRevision }) => {
    const own = bases.filter((base) => base.timeline === timeline);
    const [last] = own.toSorted((a, b) => b.window.index - a.window.index || b.unixMs - a.unixMs);
    if (last === undefined) return [];
    const gaps = gapsOf(
      own,
      segments.filter((each) => each.timeline === timeline),
    );
    return {
      timeline,
      end: last.window,
      gaps,
      highestRevision,
      isRecorded: isRecordedTerm(last.term),
    };
  });
}
