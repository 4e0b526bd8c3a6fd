// SPDX-License-Identifier: Apache-2.0
//
// The warnings of an undo that may not do what its user expects, each with the command that would.

import { bytesOf } from "../../base/binary-string.ts";
import { escapeForTerminal } from "../../base/terminal-text.ts";
import { patternOf } from "../../recovery/undo/key-pattern.ts";
import type { PrefixHistory } from "../../recovery/undo/prefix-history.ts";
import type { Step } from "../../recovery/undo/undo-plan.ts";
import { counted } from "../counted.ts";
import { relatedCommand, type UndoQuery, undoCommand } from "./undo-query.ts";

/** A time rarely falls right before the mistake: in a busy prefix, an ordinary write comes first. */
export function otherWrites(
  query: UndoQuery,
  { changes, targetRevision }: PrefixHistory,
): string | undefined {
  const { until, selection } = query;
  const counts = new Map<number, number>();
  for (const { revision, isSelected } of changes.keys.values())
    if (isSelected) counts.set(revision, (counts.get(revision) ?? 0) + 1);
  const { untilRevision } = changes;
  const others = [...counts].filter(
    ([revision]) => revision <= untilRevision === (until !== undefined),
  );
  const [revision, keys = 0] = others.sort((a, b) => b[1] - a[1])[0] ?? [];
  if (revision === undefined || (until !== undefined && others.length === 1)) return undefined;
  const reverted =
    until === undefined
      ? `only the first write after that time, revision ${untilRevision}, which may not be the mistake`
      : `${others.length} writes after that time, which may not all be mistakes`;
  const rivals = until === undefined ? [...counts] : others;
  if (rivals.some(([other, count]) => other !== revision && count === keys)) {
    const words = `history --prefix --since ${targetRevision}`;
    return `this reverts ${reverted}. To list the writes, use: ${relatedCommand(query, words, selection.flags)}`;
  }
  const largest = until === undefined ? "The largest later write is kept:" : "The largest is";
  return `this reverts ${reverted}. ${largest} revision ${revision}, with ${counted(keys, "key")}; to revert only that, use --to ${revision - 1}`;
}

/** Clients such as Kubernetes delete each key in a revision of its own, so one mistake has many. */
export function laterDeletes(
  query: UndoQuery,
  { targetRevision }: PrefixHistory,
  steps: readonly Step[],
): string | undefined {
  const deleted = steps.filter(({ staysDeleted }) => staysDeleted);
  if (deleted.length === 0) return undefined;
  const remark = deleted.every(({ isLeaseKnown }) => isLeaseKnown)
    ? ""
    : ", perhaps by the expiry of their leases";
  return (
    `this undo does not bring back ${counted(deleted.length, "key")} that later revisions have deleted${remark}. To bring back every ` +
    `deleted key, run: ${undoCommand(query, { words: `--deleted --prefix --to ${targetRevision}` })}`
  );
}

/** A later write may have left the mistake in the value, as a controller does that writes only an object's status. */
export function keptMistake(
  query: UndoQuery,
  { targetRevision, hasGap }: PrefixHistory,
  step: Step,
): string {
  const pattern = patternOf(step.name);
  // An undo cannot span a gap.
  const until = hasGap && step.modRevision > 0 ? step.modRevision : "latest";
  const command = undoCommand(query, {
    words: `--prefix --to ${targetRevision} --until ${until}`,
    selection: [`--match=${pattern}`],
    ...(pattern === step.name && { prefix: step.name }),
  });
  return (
    `${escapeForTerminal(bytesOf(step.name))} was changed at revision ${step.mistakeRevision}, and is kept because of a later write, ` +
    `so it may still have the mistake. To revert both writes, run: ${command}`
  );
}
