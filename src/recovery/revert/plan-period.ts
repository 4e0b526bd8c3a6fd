// SPDX-License-Identifier: Apache-2.0
//
// Selects the revisions of a period for the planner. The plan also names each other key that differs from the
// target, so that the user can choose another end. With `--to 10 --until 12`:
//
//   revision  write     step
//   11        put a     restore a
//   12        put b     keep b, which may still have the mistake
//   13        put b
//   14        delete c  keep c, which stays deleted

import { differingFields } from "../../kubernetes/revert-fields.ts";
import { StoredObject } from "../../kubernetes/stored-object.ts";
import type { KeyChange } from "../undo/key-changes.ts";
import { type Period, wantsAllKeys } from "../undo/read-period.ts";
import type { KeyEffect, Step } from "../undo/step.ts";
import type { PeriodUndo } from "../undo/undo-request.ts";
import {
  isAsBefore,
  isRevivable,
  leaseObstacle,
  type PlanFacts,
  type PresentVersion,
  pairToRestore,
  planKeys,
} from "./plan-keys.ts";

type Rules = Omit<PeriodUndo, "range" | "target" | "commands">;

/** `present` has the keys that have changed since the target. */
type Facts = Pick<Period, "targetRevision" | "changes"> & Omit<PlanFacts, "effects">;

interface PeriodKey {
  readonly name: string;
  /** Undefined if the key was first written after the history had been read. */
  readonly change: KeyChange | undefined;
  readonly now: PresentVersion | undefined;
  /** Undefined if the undo has nothing to revert. */
  readonly effect: KeyEffect | undefined;
  readonly isSelected: boolean;
}

/** In key order. */
export function planPeriod(rules: Rules, facts: Facts): Step[] {
  const { changes, present } = facts;
  const keys = [...new Set([...changes.keys.keys(), ...present.keys()])].sort().map((name) => {
    const [change, now] = [changes.keys.get(name), present.get(name)];
    const effect = change && effectOf(rules, facts, name, change);
    return {
      name,
      change,
      now,
      effect,
      isSelected: change?.isSelected ?? rules.selection.has(name),
    };
  });
  const effects = new Map(
    keys.flatMap(({ name, effect, isSelected }) => (effect && isSelected ? [[name, effect]] : [])),
  );
  const steps = planKeys(
    { ...rules, laterWrite: (step, reason) => ({ ...step, action: "keep", reason }) },
    { ...facts, effects },
  );
  const planned = new Map(steps.map((step) => [step.name, step]));
  return keys.flatMap((key) => {
    if (!key.isSelected) return exclusionOf(rules, facts, key) ?? [];
    return stepOf(rules, facts, key, planned.get(key.name)) ?? [];
  });
}

/** A key that has been deleted or created since the period has nothing of it. */
function effectOf(rules: Rules, facts: Facts, name: string, change: KeyChange) {
  const { untilRevision } = facts.changes;
  const { before, after, firstRevision, revision, isDeleted } = change;
  const now = facts.present.get(name);
  if (firstRevision > untilRevision) return undefined;
  const deletion: KeyEffect = { before, after: undefined, revisions: [firstRevision], editedAt: 0 };
  if (now === undefined) {
    const isGone = (isDeleted || wantsAllKeys(rules, facts.changes)) && revision <= untilRevision;
    return isGone ? deletion : undefined;
  }
  if (rules.isDeletedOnly) return isRevivable(name, before, now) ? deletion : undefined;
  const editedAt = now.modRevision === after?.modRevision ? 0 : now.modRevision;
  return after && { ...deletion, after, editedAt };
}

function stepOf(rules: Rules, facts: Facts, key: PeriodKey, planned: Step | undefined) {
  const { name, change, now, effect } = key;
  const { untilRevision } = facts.changes;
  // A key that was created anew after the mistake has nothing of it.
  const hasLasted =
    !rules.isDeletedOnly && now !== undefined && now.createRevision <= untilRevision;
  const mistakeRevision = (hasLasted && effect?.revisions[0]) || 0;
  const isMerged = effect?.after?.value !== undefined;
  if (planned !== undefined && (planned.action !== "keep" || isMerged))
    return { ...planned, mistakeRevision, ...(rules.isDeletedOnly && withRevisions(planned, key)) };
  const reason = differenceOf(rules, facts, key);
  if (reason === undefined || (isMerged && !hidesEdit(key))) return undefined;
  const { lease = 0n } = change ?? {};
  return {
    name,
    action: "keep",
    reason,
    before: undefined,
    modRevision: now?.modRevision ?? 0,
    now: now?.object,
    staysDeleted: !now && !leaseObstacle(rules, name, lease, facts.expiredLeases),
    // With --until, the user has said that the later edit is no part of the mistake.
    mistakeRevision: isMerged && rules.until !== undefined ? 0 : mistakeRevision,
  } satisfies Step;
}

/** What has happened to a key that the plan does not write; undefined if it is as it was at the target. */
function differenceOf(rules: Rules, facts: Facts, { change, now }: PeriodKey) {
  if (now === undefined) return change?.existed ? deletionText(change) : undefined;
  const before = pairToRestore(rules, change?.before, facts.expiredLeases);
  if (isAsBefore(before, now)) return undefined;
  if (!rules.isDeletedOnly) return `written at revision ${now.modRevision}`;
  const isReplaced = change?.existed && now.createRevision > facts.targetRevision;
  return isReplaced ? `created again at revision ${now.createRevision}` : undefined;
}

function deletionText({ isDeleted, revision }: KeyChange): string {
  return `deleted ${isDeleted ? "at" : "after"} revision ${revision}`;
}

/** From these revisions, a user of `--deleted` chooses `--to`. */
function withRevisions({ action, reason }: Step, { change, now }: PeriodKey) {
  if (action !== "restore" || change === undefined || now !== undefined) return undefined;
  const { firstRevision, revision } = change;
  const changed = firstRevision < revision && `changed at revision ${firstRevision}`;
  return { reason: [changed, deletionText(change), reason].filter(Boolean).join(", ") };
}

/** If the period has set only the status of an object, a later edit may be what the user has meant. */
function hidesEdit({ name, effect, now }: PeriodKey): boolean {
  const [old, left] = [effect?.before, effect?.after].map((it) => StoredObject.of(name, it?.value));
  const isEdited = (object: StoredObject | undefined): boolean =>
    !old || !object || differingFields(old.root, object.root).length > 0;
  return !isEdited(left) && isEdited(now?.object);
}

/** The step of a key that only the selection keeps from being written. */
function exclusionOf(rules: Rules, facts: Facts, key: PeriodKey): Step | undefined {
  const { name, now, effect } = key;
  // If no key is selected, no revision is the mistake.
  const isExcluded =
    facts.changes.untilRevision === 0
      ? differenceOf(rules, facts, key) !== undefined
      : effect?.editedAt === 0 && !isAsBefore(effect.before, now);
  if (!isExcluded) return undefined;
  const reason = rules.selection.isClusterWide(name) ? "cluster-wide" : undefined;
  return { name, action: "exclude", reason, before: undefined, modRevision: 0 };
}
