// SPDX-License-Identifier: Apache-2.0
//
// The steps that revert one change. They compare values instead of revisions, so they also hold after a restore.
//
//   before the change   after it   now   step
//   a                   b          b     restore a
//   a                   b          a     none
//   a                   b          c     merge if the key has an object, and otherwise a conflict
//   absent              b          b     delete
//   a                   absent     c     a conflict, unless a controller maintains the object

import type { KeyValue } from "../../api/gen/mvccpb.ts";
import { bytesOf } from "../../base/binary-string.ts";
import { equalBytes } from "../../base/bytes.ts";
import { shellWord } from "../../base/shell-word.ts";
import { isAutomatic, locate } from "../../kubernetes/object-key.ts";
import { isOpaqueObject, StoredObject } from "../../kubernetes/stored-object.ts";
import { conflict } from "../undo/conflict.ts";
import { mergeOf } from "../undo/merge.ts";
import { isLockKey } from "../undo/restore-key.ts";
import { isWrite, LEASE_EXPIRED, LOCK, type Step } from "../undo/undo-plan.ts";
import type { UndoRequest } from "../undo/undo-request.ts";
import { isOfControllers } from "./causes.ts";
import type { KeyEffect } from "./change.ts";
import { HELM_RELEASE } from "./object-write.ts";

export interface ChangeFacts {
  /** Keys are binary strings. */
  readonly effects: ReadonlyMap<string, KeyEffect>;
  readonly present: ReadonlyMap<string, KeyValue>;
  readonly expiredLeases: ReadonlySet<bigint>;
}

export interface ChangeRules extends Pick<UndoRequest, "dropsExpiredLeases" | "includesLocks"> {
  /** The command that reverts all writes of one key after a revision. */
  readonly revertKeyCommand: (name: string, revision: number) => string;
}

/** A pair, and its object if that can be decoded. */
interface Version {
  readonly kv: KeyValue;
  readonly object: StoredObject | undefined;
}

/** One key of a change. A version is undefined if the key did not exist. */
interface KeyHistory {
  readonly effect: KeyEffect;
  readonly before: Version | undefined;
  readonly after: Version | undefined;
  /** The step that restores `before`. */
  readonly step: Step;
  readonly conflict: (reason: string) => Step;
}

/** In key order. A key that is as it was before the change has no step. */
export function planChange(rules: ChangeRules, facts: ChangeFacts): Step[] {
  const steps = [...facts.effects]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([name, effect]) => {
      const now = versionOf(name, facts.present.get(name));
      const history = historyOf(rules, name, effect, now);
      const step = stepOf(history, now);
      if (step === undefined || !isWrite(step)) return step ?? [];
      if (effect.isInterleaved)
        return history.conflict(
          `revision ${effect.editedAt} wrote it between the writes to revert`,
        );
      if (effect.mayBeTerminating) return conflict(step, twoVersions(effect));
      return withLease(rules, step, now?.kv, facts.expiredLeases);
    });
  return withWholeReleases(steps);
}

function versionOf(name: string, kv: KeyValue | undefined): Version | undefined {
  return kv && { kv, object: StoredObject.of(name, kv.value) };
}

function historyOf(
  { revertKeyCommand }: ChangeRules,
  name: string,
  effect: KeyEffect,
  now: Version | undefined,
): KeyHistory {
  const before = versionOf(name, effect.before);
  const old = before?.object;
  const isMaintained =
    old?.isControlled || (effect.after === undefined && !!old && isOfControllers(name, old));
  const step: Step = {
    name,
    action: "restore",
    reason: undefined,
    before: effect.before,
    now: now?.object,
    isOpaque: !!now && !now.object && isOpaqueObject(name, now.kv.value),
    modRevision: now?.kv.modRevision ?? 0,
    isDerived: effect.isCascade
      ? isMaintained || isAutomatic(name)
      : isAutomatic(name) && isMaintained,
    staysDeleted: false,
    mistakeRevision: 0,
    mistake: { manager: effect.manager, isCascade: effect.isCascade },
  };
  const command = () => revertKeyCommand(name, (effect.revisions[0] ?? 1) - 1);
  return {
    effect,
    before,
    after: versionOf(name, effect.after),
    step,
    conflict: (reason) => conflict(step, reason, `to discard that write too, run: ${command()}`),
  };
}

function stepOf(history: KeyHistory, now: Version | undefined): Step | undefined {
  const { effect, before, after, step } = history;
  if (now !== undefined && !now.object?.isTerminating)
    return before === undefined ? afterCreation(history, now) : afterEdit(history, before, now);
  if (before === undefined) return undefined;
  // An undo that was interrupted may have deleted the replacement.
  if (after !== undefined && !effect.isReplaced) return kept(step, "deleted later");
  return now === undefined ? step : { ...step, reason: "it is terminating" };
}

/** The key exists, and did not before the change. */
function afterCreation(history: KeyHistory, now: Version): Step | undefined {
  const { after, step } = history;
  if (after === undefined) return undefined;
  if (isAsLeft(history, now)) return { ...step, action: "delete" };
  const isOne =
    after.object && now.object
      ? isOneObject(after, now)
      : now.kv.createRevision === after.kv.createRevision;
  return isOne ? edited(history, now) : kept(step, "created again");
}

/** The key exists, and did before the change. */
function afterEdit(history: KeyHistory, before: Version, now: Version): Step | undefined {
  const { after, step } = history;
  if (isOneObject(before, now)) return merged(history, before, now);
  if (equalBytes(before.kv.value, now.kv.value) && before.kv.lease === now.kv.lease)
    return undefined;
  if (isAsLeft(history, now)) return step;
  if (now.kv.createRevision === after?.kv.createRevision) return edited(history, now);
  return step.isDerived
    ? kept(step, "created again")
    : history.conflict(`it was created again at revision ${now.kv.createRevision}`);
}

function merged(history: KeyHistory, before: Version, now: Version): Step | undefined {
  const { after, step } = history;
  if (!before.object || !now.object || !after?.object || !isOneObject(after, now)) return undefined;
  const merge = mergeOf(step.name, before.object, after.object, now.object);
  if (merge === undefined) return undefined;
  const { value, reason } = merge;
  if (value !== undefined) return { ...step, before: { value, lease: before.kv.lease }, reason };
  return step.isDerived ? kept(step, reason) : history.conflict(reason);
}

/** Whether only controllers have written the key since the change. */
function isAsLeft({ effect, after }: KeyHistory, now: Version): boolean {
  if (after === undefined) return false;
  return isOneObject(after, now) ? effect.editedAt === 0 : equalBytes(after.kv.value, now.kv.value);
}

function isOneObject({ object }: Version, other: Version): boolean {
  return object !== undefined && object.metadata.uid === other.object?.metadata.uid;
}

function kept(step: Step, reason: string): Step {
  return { ...step, action: "keep", reason };
}

function edited(history: KeyHistory, now: Version): Step {
  const revision = history.effect.editedAt || now.kv.modRevision;
  return history.conflict(`it was written again at revision ${revision}`);
}

function withLease(
  { includesLocks, dropsExpiredLeases }: ChangeRules,
  step: Step,
  now: KeyValue | undefined,
  expiredLeases: ReadonlySet<bigint>,
): Step {
  const lease = (step.before ?? now)?.lease ?? 0n;
  if (!includesLocks && !(step.before && now) && isLockKey(bytesOf(step.name), lease))
    return { ...step, action: "skip", reason: LOCK };
  if (step.before === undefined || !expiredLeases.has(lease)) return step;
  return dropsExpiredLeases
    ? { ...step, before: { ...step.before, lease: 0n } }
    : { ...step, action: "skip", reason: LEASE_EXPIRED };
}

function twoVersions({ before, revisions: [deleted] }: KeyEffect): string {
  const marked = before?.modRevision;
  return (
    `it is encrypted, and revision ${marked} may have begun its deletion; ` +
    `undo --revisions ${marked},${deleted} brings it back, or --revisions ${deleted} if that was an edit`
  );
}

/** The records of a Helm release are reverted together, or else two of them would be `deployed`. */
function withWholeReleases(steps: readonly Step[]): Step[] {
  const releaseOf = ({ name }: Step): string | undefined => {
    const { name: label = "", namespace = "" } = locate(name) ?? {};
    const release = HELM_RELEASE.exec(label)?.[1];
    return release && `${shellWord(release)} -n ${shellWord(namespace)}`;
  };
  const blocked = new Set(steps.filter(({ action }) => action === "conflict").map(releaseOf));
  return steps.map((step) => {
    const release = releaseOf(step);
    if (release === undefined || !blocked.has(release)) return step;
    if (!isWrite(step) && step.action !== "conflict") return step;
    const remedy = `correct the release with helm upgrade, or with helm rollback to a revision of \`helm history ${release}\``;
    return conflict(step, "Helm has run again since", remedy);
  });
}
