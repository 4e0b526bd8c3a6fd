// SPDX-License-Identifier: Apache-2.0
//
// A member whose keys a majority has contradicted marks its backups, which pass every other check.
//
// The mark is the file `.records/contradicted_TIMELINE_MEMBER_REVISION`, in the directory and in the bucket.
// It covers that member's backups after the revision, at which its hash was last found to be right. Its
// segments stay usable, since they have the entries of the log and no keys of the store.

import { basename } from "node:path";
import { OperatingError } from "../../base/operating-error.ts";
import type { TimelineId } from "../../core/archive/index.ts";

export interface Contradiction {
  readonly timeline: TimelineId;
  readonly memberId: bigint;
  readonly revision: number;
}

export function contradictionName({ timeline, memberId, revision }: Contradiction): string {
  return `contradicted_${timeline}_${memberId.toString(16)}_${revision}`;
}

/** Undefined for other names. */
export function contradictionIn(name: string): Contradiction | undefined {
  const [, timeline, member, revision] = /^contradicted_(.+)_([0-9a-f]+)_(\d+)$/.exec(name) ?? [];
  if (timeline === undefined) return undefined;
  return { timeline, memberId: BigInt(`0x${member}`), revision: Number(revision) };
}

/** The mark among the paths of a `.records` that covers a backup, if one does. */
export function markCovering(
  records: readonly string[],
  backup: { readonly [Field in keyof Contradiction]?: Contradiction[Field] | undefined },
): string | undefined {
  return records.find((path) => {
    const mark = contradictionIn(basename(path));
    if (mark === undefined || mark.timeline !== backup.timeline) return false;
    return mark.memberId === backup.memberId && (backup.revision ?? Infinity) > mark.revision;
  });
}

export function contradictedText(backup: string, mark: string): string {
  return (
    `${backup} may have wrong keys: a majority has since contradicted the member that saved it. Use the backups ` +
    `of another member, or an earlier one; if that member's keys were the right ones, delete ${mark}`
  );
}

export function contradictedError(backup: string, mark: string): OperatingError {
  return new OperatingError(contradictedText(backup, mark));
}
