// SPDX-License-Identifier: Apache-2.0
//
// The evidence for a member's timeline: what its files say about the log, and what its WAL has.

import type { Disk } from "../../base/contracts/disk.ts";
import { fingerprintOf, requestIdOf, type Segment } from "../../core/archive/index.ts";
import { WalTail } from "../../core/wal/index.ts";

/** The first request is among the first entries: each member publishes its name when it starts. */
const FIRST_ENTRIES_BYTES = 1024 * 1024;

/** A committed entry, as far as a backup or a segment describes it. */
export interface LogEnd {
  readonly revision: number;
  readonly index?: number;
  readonly term?: number;
  readonly fingerprint?: number;
}

/** The state of a member after a linearizable read. */
export interface Applied {
  readonly index: number;
  readonly revision: number;
}

/** The last entry of a timeline's newest backup, and of the segments that were written since. */
export function logEnds(
  newest: (LogEnd & { readonly unixMs: number }) | undefined,
  segments: readonly Segment[],
): LogEnd[] {
  const later = segments.filter(({ unixMs }) => unixMs >= (newest?.unixMs ?? 0));
  const last = later.toSorted((a, b) => a.lastIndex - b.lastIndex).at(-1);
  return [...(newest ? [newest] : []), ...(last ? [{ ...last, index: last.lastIndex }] : [])];
}

/** Whether the member's log has these entries, which must have been listed before its read. */
export function hasEnds(disk: Disk, wal: string, ends: readonly LogEnd[], applied: Applied) {
  return ends.every(({ revision, index, term, fingerprint }) => {
    if (revision > applied.revision || (index ?? 0) > applied.index) return false;
    if (index === undefined) return true;
    const [entry] = new WalTail(disk, wal, index).read(index, 1);
    // An entry that the WAL no longer has is no evidence.
    if (entry?.index !== index) return true;
    const own = fingerprintOf(entry);
    return (term ?? entry.term) === entry.term && (fingerprint ?? own) === own;
  });
}

/** The fingerprint of the log's first request; undefined if the WAL does not have its beginning. */
export function firstRequestTag(disk: Disk, wal: string, appliedIndex: number) {
  const entries = new WalTail(disk, wal, 1).read(appliedIndex, FIRST_ENTRIES_BYTES);
  const first = entries[0]?.index === 1 ? entries.find(requestIdOf) : undefined;
  return first && fingerprintOf(first);
}
