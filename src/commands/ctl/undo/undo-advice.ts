// SPDX-License-Identifier: Apache-2.0
//
// Why an undo may not do what its user expects, and what it has left, each with the command that helps.

import { bytesOf } from "../../../base/binary-string.ts";
import { counted } from "../../../base/counted.ts";
import { escapeForTerminal } from "../../../base/terminal-text.ts";
import { unusedText } from "../../../cli/flags/selection-flags.ts";
import {
  relatedCommand,
  revertKeyCommand,
  type UndoQuery,
  undoCommand,
} from "../../../cli/keys/undo-query.ts";
import { isEditable, ROUTINE_KEYS } from "../../../kubernetes/object-key.ts";
import type { PrefixHistory } from "../../../recovery/undo/prefix-history.ts";
import type { Step } from "../../../recovery/undo/undo-plan.ts";

/** The reasons not to write a plan. */
export function doubtsOf(
  query: UndoQuery,
  history: PrefixHistory,
  steps: readonly Step[],
): string[] {
  const mistyped = query.selection.unused.map(
    ({ flag, text }) =>
      `${unusedText(flag, text, "changed or existing key")}; correct it, or omit it`,
  );
  const isGuess = query.target.kind === "time" && query.until === undefined;
  const differs = steps.some(({ action }) => action !== "exclude");
  return [
    ...mistyped,
    ...(isGuess && differs ? otherWrites(query, history) : []),
    ...(isGuess ? [] : routineMistake(query, history, steps)),
  ];
}

/** What remains of the mistake after these steps. */
export function lacksOf(
  query: UndoQuery,
  history: PrefixHistory,
  steps: readonly Step[],
): string[] {
  return [
    ...(isOnlyPuts(history, steps) ? [] : laterDeletes(query, history, steps)),
    ...steps.filter(keepsMistake).map((step) => keptMistake(query, history, step)),
  ];
}

/** What may be a part of the mistake, such as the second half of a rename. */
export function noticesOf(
  query: UndoQuery,
  history: PrefixHistory,
  steps: readonly Step[],
): string[] {
  return isOnlyPuts(history, steps) ? laterDeletes(query, history, steps) : [];
}

/** A mistake that has deleted nothing so far is no series of deletes. The put of a lease is no mistake. */
export function isOnlyPuts(
  { changes }: Pick<PrefixHistory, "changes">,
  steps: readonly Step[],
): boolean {
  const putKeys = steps.filter(
    ({ name, mistakeRevision, now }) =>
      mistakeRevision > 0 && !now?.isTerminating && !ROUTINE_KEYS.test(name),
  );
  const mistakenKeys = [...changes.keys.values()].filter(
    ({ first, revision, isSelected }) =>
      isSelected && (first?.revision ?? revision) <= changes.untilRevision,
  );
  return putKeys.length > 0 && putKeys.length === mistakenKeys.length;
}

/** Leases and events of Kubernetes are written all the time, and need no undo. */
export function keepsMistake({ name, action, mistakeRevision }: Step): boolean {
  return action === "keep" && mistakeRevision > 0 && !ROUTINE_KEYS.test(name);
}

/** A time rarely falls right before the mistake: in a busy prefix, an ordinary write comes first. */
function otherWrites(query: UndoQuery, { changes, targetRevision }: PrefixHistory): string[] {
  const counts = new Map<number, number>();
  for (const { first, revision, isSelected } of changes.keys.values())
    for (const each of isSelected ? new Set([first?.revision ?? revision, revision]) : [])
      counts.set(each, (counts.get(each) ?? 0) + 1);
  const [[revision, keys] = [0, 0], second] = [...counts].sort((a, b) => b[1] - a[1]);
  if (second === undefined) return [];
  const largest =
    keys > second[1] && revision !== changes.untilRevision
      ? ` The largest is revision ${revision}, with ${counted(keys, "key")}; to revert only that, use --to ${revision - 1}.`
      : "";
  const words = `history --prefix --since ${targetRevision}`;
  return [
    `several writes follow that time, and the first, revision ${changes.untilRevision}, may not be the mistake.${largest} ` +
      `Only if the first is the mistake, use --to ${targetRevision} instead of the time; to revert all, add --until latest. ` +
      `To list them, use: ${relatedCommand(query, words, query.selection.flags)}`,
  ];
}

/** The API server renews leases all the time, and allocates the ports of a Service before it writes that. */
function routineMistake(
  { until, isDeletedOnly }: UndoQuery,
  { changes }: PrefixHistory,
  steps: readonly Step[],
): string[] {
  const isKubernetes = steps.some(({ name, now }) => now !== undefined && isEditable(name));
  if (until !== undefined || isDeletedOnly || !isKubernetes) return [];
  let next = Infinity;
  for (const [name, { first, revision, isSelected }] of changes.keys)
    if (isSelected && !ROUTINE_KEYS.test(name)) next = Math.min(next, first?.revision ?? revision);
  if (next <= changes.untilRevision || next === Infinity) return [];
  return [
    `revision ${changes.untilRevision} is a routine write of Kubernetes, and may not be the mistake. ` +
      `To revert the next write of an object, use --to ${next - 1}, and to revert the routine write, add --until ${changes.untilRevision}. ` +
      "etcdx changes lists what people have changed",
  ];
}

/** Clients such as Kubernetes delete each key in a revision of its own, so one mistake has many. */
function laterDeletes(
  query: UndoQuery,
  { targetRevision, changes }: PrefixHistory,
  steps: readonly Step[],
): string[] {
  const count = steps.filter(
    ({ name, staysDeleted }) => staysDeleted && !ROUTINE_KEYS.test(name),
  ).length;
  // With --until, the user has said which deletes were intended.
  if (count === 0 || query.until !== undefined) return [];
  return [
    `this undo does not bring back ${counted(count, "key")} that later revisions have deleted. If those deletes were ` +
      `intended, add --until ${changes.untilRevision}. To bring back every deleted key, run: ` +
      undoCommand(query, `--deleted --prefix --to ${targetRevision}`),
  ];
}

/** A later write may have left the mistake in the value, as a controller does that writes only an object's status. */
function keptMistake(
  query: UndoQuery,
  { targetRevision, hasGap }: PrefixHistory,
  step: Step,
): string {
  // An undo cannot span a gap.
  const until = hasGap && step.modRevision > 0 ? step.modRevision : "latest";
  const command = revertKeyCommand(query, step.name, targetRevision, until);
  return (
    `${escapeForTerminal(bytesOf(step.name))} was changed at revision ${step.mistakeRevision}, and is kept because of a later write, ` +
    `so it may still have the mistake. To revert both writes, run: ${command}`
  );
}
