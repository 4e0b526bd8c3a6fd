// SPDX-License-Identifier: Apache-2.0
//
// Why the undo of a period may not do what its user expects, and what it has left, each with the command that helps.

import { counted } from "../../base/counted.ts";
import { isEditable, ROUTINE_KEYS } from "../../kubernetes/object-key.ts";
import { shown } from "../undo/conflict.ts";
import type { Period } from "../undo/read-period.ts";
import { keepsMistake, type Step } from "../undo/step.ts";
import type { PeriodUndo } from "../undo/undo-request.ts";

export interface Remains {
  /** What may be a part of the mistake, such as the second half of a rename. */
  readonly notes: readonly string[];
  /** What is a part of it. */
  readonly omissions: readonly string[];
}

/** The reasons not to write a plan. */
export function doubtsOf(undo: PeriodUndo, period: Period, steps: readonly Step[]): string[] {
  const isGuess = undo.target.kind === "time" && undo.until === undefined;
  const differs = steps.some(({ action }) => action !== "exclude");
  return [
    ...undo.selection.doubts("changed or existing key"),
    ...(isGuess && differs ? otherWrites(undo, period) : []),
    ...(isGuess ? [] : routineMistake(undo, period, steps)),
  ];
}

/** What remains of the mistake after these steps. */
export function remainsOf(undo: PeriodUndo, period: Period, steps: readonly Step[]): Remains {
  const deletes = laterDeletes(undo, period, steps);
  const kept = steps.filter(keepsMistake).map((step) => keptMistake(undo, period, step));
  return isOnlyPuts(period, steps)
    ? { notes: deletes, omissions: kept }
    : { notes: [], omissions: [...deletes, ...kept] };
}

/** A mistake that has deleted nothing so far is no series of deletes. The put of a lease is no mistake. */
export function isOnlyPuts({ changes }: Pick<Period, "changes">, steps: readonly Step[]): boolean {
  const putKeys = steps.filter(
    ({ name, mistakeRevision = 0, now }) =>
      mistakeRevision > 0 && !now?.isTerminating && !ROUTINE_KEYS.test(name),
  );
  const mistakenKeys = [...changes.keys.values()].filter(
    ({ firstRevision, isSelected }) => isSelected && firstRevision <= changes.untilRevision,
  );
  return putKeys.length > 0 && putKeys.length === mistakenKeys.length;
}

/** A time rarely falls right before the mistake: in a busy prefix, an ordinary write comes first. */
function otherWrites(undo: PeriodUndo, { changes, targetRevision }: Period): string[] {
  const counts = new Map<number, number>();
  for (const { firstRevision, revision, isSelected } of changes.keys.values())
    for (const each of isSelected ? new Set([firstRevision, revision]) : [])
      counts.set(each, (counts.get(each) ?? 0) + 1);
  const [[revision, keys] = [0, 0], second] = [...counts].sort((a, b) => b[1] - a[1]);
  if (second === undefined) return [];
  const largest =
    keys > second[1] && revision !== changes.untilRevision
      ? ` The largest is revision ${revision}, with ${counted(keys, "key")}; to revert only that, use --to ${revision - 1}.`
      : "";
  return [
    `several writes follow that time, and the first, revision ${changes.untilRevision}, may not be the mistake.${largest} ` +
      `Only if the first is the mistake, use --to ${targetRevision} instead of the time; to revert all, add --until latest. ` +
      `To list them, use: ${undo.commands.historySince(targetRevision)}`,
  ];
}

/** The API server renews leases all the time, and allocates the ports of a Service before it writes that. */
function routineMistake(
  { until, isDeletedOnly }: PeriodUndo,
  { changes }: Period,
  steps: readonly Step[],
): string[] {
  const isKubernetes = steps.some(({ name, now }) => now !== undefined && isEditable(name));
  if (until !== undefined || isDeletedOnly || !isKubernetes) return [];
  let next = Infinity;
  for (const [name, { firstRevision, isSelected }] of changes.keys)
    if (isSelected && !ROUTINE_KEYS.test(name)) next = Math.min(next, firstRevision);
  if (next <= changes.untilRevision || next === Infinity) return [];
  return [
    `revision ${changes.untilRevision} is a routine write of Kubernetes, and may not be the mistake. ` +
      `To revert the next write of an object, use --to ${next - 1}, and to revert the routine write, add --until ${changes.untilRevision}. ` +
      "etcdx changes lists what people have changed",
  ];
}

/** Clients such as Kubernetes delete each key in a revision of its own, so one mistake has many. */
function laterDeletes(
  undo: PeriodUndo,
  { targetRevision, changes }: Period,
  steps: readonly Step[],
): string[] {
  const count = steps.filter(
    ({ name, staysDeleted }) => staysDeleted && !ROUTINE_KEYS.test(name),
  ).length;
  // With --until, the user has said which deletes were intended.
  if (count === 0 || undo.until !== undefined) return [];
  return [
    `this undo does not bring back ${counted(count, "key")} that later revisions have deleted. If those deletes were ` +
      `intended, add --until ${changes.untilRevision}. To bring back every deleted key, run: ` +
      undo.commands.undoDeleted(targetRevision),
  ];
}

/** A later write may have left the mistake in the value, as a controller does that writes only an object's status. */
function keptMistake(undo: PeriodUndo, { targetRevision, hasGap }: Period, step: Step): string {
  // An undo cannot span a gap.
  const until = hasGap && step.modRevision > 0 ? step.modRevision : "latest";
  const command = undo.commands.revertKey(step.name, targetRevision, until);
  return (
    `${shown(step.name)} was changed at revision ${step.mistakeRevision}, and is kept because of a later write, ` +
    `so it may still have the mistake. To revert both writes, run: ${command}`
  );
}
