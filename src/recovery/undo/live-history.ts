// SPDX-License-Identifier: Apache-2.0
//
// The part of an undo's history that the cluster itself has.

import { OperatingError } from "../../base/operating-error.ts";
import { isReadable } from "../history/past.ts";
import { absenceText, type Target } from "../read/target.ts";
import { KeyChanges } from "./key-changes.ts";
import type { LiveRevisions } from "./same-history.ts";
import { callOptions, type UndoRequest, type UndoSources } from "./undo-request.ts";

export interface PrefixHistory {
  readonly targetRevision: number;
  readonly changes: KeyChanges;
  /** Whether every missing key comes back, so that it does not matter when it was deleted. */
  readonly wantsAllKeys: boolean;
  /** Whether the changes of some revisions are unknown. */
  readonly hasGap: boolean;
  /** Why writing the plan may do harm. A preview shows the plan anyway. */
  readonly doubts: readonly string[];
}

/** An undo with the facts of its cluster. */
export interface Undo extends UndoRequest, UndoSources, LiveRevisions {
  readonly clusterId: bigint;
  /** The cluster's revision when the command began. */
  readonly startRevision: number;
  readonly doubts: string[];
}

/** The revisions that a flag's value can mean: several if every member was behind at that time. */
interface LivePoint {
  readonly target: Target;
  readonly flag: string;
  readonly revision: number;
  readonly latest: number;
}

/** @param advice what to do if the cluster's history does not have the target */
export async function liveTarget(undo: Undo, advice: string): Promise<LivePoint> {
  const { client, range, oldest, current } = undo;
  const point = await livePoint(undo, undo.target, "--to", advice);
  const { revision } = point;
  if (revision > current)
    throw new OperatingError(`revision ${revision} is after the current one, ${current}`);
  if (revision < oldest)
    throw new OperatingError(
      `revision ${revision} has been compacted; the oldest one available is ${oldest}; ${advice}`,
    );
  if (!(await isReadable(client, range.key, revision, callOptions(undo))))
    throw new OperatingError(
      `revision ${revision} has been compacted, or a restore has skipped it; to bring back the keys that a restore ` +
        "has lost, use --deleted with --from and the earlier --timeline",
    );
  return point;
}

export async function livePoint(
  undo: Undo,
  target: Target,
  flag: string,
  advice: string,
): Promise<LivePoint> {
  if (target.kind !== "time") {
    const revision = target.kind === "latest" ? Infinity : target.revision;
    return { target, flag, revision, latest: revision };
  }
  const other = undo.archive
    ? `${flag} REVISION; ${advice}`
    : `${flag} REVISION or --from BACKUP_DIRECTORY`;
  return { target, flag, ...(await undo.revisionsAt(target.unixMs, other)) };
}

export async function liveHistory(undo: Undo, to: LivePoint, advice: string) {
  const { range, history, selection } = undo;
  const until = undo.until && (await livePoint(undo, undo.until, "--until", advice));
  const changes = new KeyChanges(until?.revision ?? 0, selection);
  await changes.addAll(history.changes(range, to.revision, true));
  for (const point of until ? [to, until] : [to]) requireExact(changes, point);
  return resultOf(undo, to.revision, changes);
}

/** @throws {OperatingError} if it matters to a selected key which revision the point means */
export function requireExact({ keys }: KeyChanges, point: LivePoint): void {
  const { target, flag, revision: lowest, latest } = point;
  if (latest <= lowest) return;
  for (const { isSelected, first, revision } of keys.values())
    if (isSelected && (first?.revision ?? 0) <= latest && revision > lowest)
      throw new OperatingError(absenceText(target, lowest, latest, flag));
}

export function resultOf(undo: Undo, targetRevision: number, changes: KeyChanges): PrefixHistory {
  const { until, isDeletedOnly, doubts } = undo;
  if (until?.kind === "time" && changes.untilRevision <= targetRevision)
    throw new OperatingError(
      `no write lies between --to, which is revision ${targetRevision}, and --until`,
    );
  const wantsAllKeys = isDeletedOnly && changes.untilRevision === Infinity;
  return { targetRevision, changes, wantsAllKeys, hasGap: false, doubts };
}
