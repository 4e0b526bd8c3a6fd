// SPDX-License-Identifier: Apache-2.0
//
// The one planner: the steps that revert the selected writes of a change, a period or a key. Where it has the
// values, it compares those instead of revisions, so that the steps also hold after a restore.
//
//   before   after    now   step
//   a        b        b     restore a
//   a        b        a     none
//   a        b        c     merge if the key has an object, and otherwise a later write
//   absent   b        b     delete
//   a        absent   c     a later write, unless a controller maintains the object

import type { KeyValue } from "../../api/gen/mvccpb.ts";
import { bytesOf } from "../../base/binary-string.ts";
import { equalBytes } from "../../base/bytes.ts";
import { leaseHex } from "../../base/lease-hex.ts";
import { shellWord } from "../../base/shell-word.ts";
import { HELM_RELEASE, isAutomatic, locate } from "../../kubernetes/object-key.ts";
import { isOpaqueObject, StoredObject } from "../../kubernetes/stored-object.ts";
import { isOfControllers } from "../changes/causes.ts";
import { conflict } from "../undo/conflict.ts";
import { mergeOf } from "../undo/merge.ts";
import { isLockKey } from "../undo/restore-key.ts";
import { isWrite, type KeyEffect, LEASE_EXPIRED, LOCK, type Step } from "../undo/step.ts";
import type { LeaseRules } from "../undo/undo-request.ts";

const TERMINATING = "it is terminating";

/** A value, and its object if that can be decoded. */
interface Version {
  /** Undefined if it is not held. It then equals no other. */
  readonly value?: Uint8Array | undefined;
  readonly object: StoredObject | undefined;
}

type Pair = Pick<KeyValue, "createRevision" | "modRevision" | "lease"> & Omit<Version, "object">;

export interface PresentVersion extends Pair, Version {
  /** Whether it is an object that cannot be decoded. */
  readonly isOpaque: boolean;
}

/** Keys are binary strings. */
export interface PlanFacts {
  readonly effects: ReadonlyMap<string, KeyEffect>;
  readonly present: ReadonlyMap<string, PresentVersion>;
  readonly expiredLeases: ReadonlySet<bigint>;
}

export interface PlanRules extends LeaseRules {
  /** The step of a key whose undo would discard a later write. */
  readonly laterWrite: (step: Step, reason: string, effect: KeyEffect) => Step;
}

/** One key of a plan. A version is undefined if the key did not exist. */
interface KeyHistory {
  readonly effect: KeyEffect;
  readonly before: Version | undefined;
  readonly after: (KeyEffect["after"] & Version) | undefined;
  /** The step that restores `before`. */
  readonly step: Step;
  readonly laterWrite: (reason: string) => Step;
}

export function presentVersion(name: string, pair: Pair): PresentVersion {
  const { createRevision, modRevision, lease, value } = pair;
  const object = StoredObject.of(name, value);
  const isOpaque = !object && value !== undefined && isOpaqueObject(name, value);
  return { createRevision, modRevision, lease, value, object, isOpaque };
}

/** In key order. A key that is as it was before has no step. */
export function planKeys(rules: PlanRules, facts: PlanFacts): Step[] {
  const steps = [...facts.effects]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([name, effect]) => {
      const now = facts.present.get(name);
      const history = historyOf(rules, facts, name, effect);
      const step = stepOf(history, now);
      if (step === undefined || !isWrite(step)) return step ?? [];
      if (effect.isInterleaved)
        return history.laterWrite(
          `revision ${effect.editedAt} wrote it between the writes to revert`,
        );
      if (effect.mayBeTerminating) return conflict(step, twoVersions(effect));
      return withLease(rules, facts, step, effect);
    });
  return withWholeReleases(steps);
}

function historyOf(
  rules: PlanRules,
  facts: PlanFacts,
  name: string,
  effect: KeyEffect,
): KeyHistory {
  const { before, after, manager, isCascade } = effect;
  const now = facts.present.get(name);
  const old = StoredObject.of(name, before?.value);
  const step: Step = {
    name,
    action: "restore",
    reason: undefined,
    before: pairToRestore(rules, before, facts.expiredLeases),
    now: now?.object,
    isOpaque: now?.isOpaque ?? false,
    modRevision: now?.modRevision ?? 0,
    // Only the grouping knows who has made a write, and why.
    ...(isCascade !== undefined && {
      isDerived: isDerived(name, effect, old),
      mistake: { manager, isCascade },
    }),
  };
  return {
    effect,
    before: before && { value: before.value, object: old },
    after: after && { ...after, object: StoredObject.of(name, after.value) },
    step,
    laterWrite: (reason) => rules.laterWrite(step, reason, effect),
  };
}

/** The earlier pair, without its lease if the user has asked to drop an expired one. */
export function pairToRestore(
  { dropsExpiredLeases }: LeaseRules,
  before: Step["before"],
  expiredLeases: ReadonlySet<bigint>,
): Step["before"] {
  const drops = before !== undefined && dropsExpiredLeases && expiredLeases.has(before.lease);
  return drops ? { ...before, lease: 0n } : before;
}

function isDerived(name: string, { after, isCascade }: KeyEffect, old: StoredObject | undefined) {
  const isMaintained =
    old !== undefined && (old.isControlled || (after === undefined && isOfControllers(name, old)));
  return isCascade ? isMaintained || isAutomatic(name) : isAutomatic(name) && isMaintained;
}

/** Whether a key needs no write, such as after an interrupted run. */
export function isAsBefore(before: Step["before"], now: PresentVersion | undefined): boolean {
  if (before === undefined || now === undefined) return before === now;
  return before.lease === now.lease && hasValue(now, before.value);
}

/** Whether the earlier object is still there, and terminating. It then counts as deleted. */
export function isRevivable(name: string, before: Step["before"], now: Version): boolean {
  const object = now.object?.isTerminating ? StoredObject.of(name, before?.value) : undefined;
  return object?.isTerminating === false && isOneObject({ object }, now);
}

function stepOf(history: KeyHistory, now: PresentVersion | undefined): Step | undefined {
  const { effect, before, after, step } = history;
  if (isAsBefore(step.before, now)) return undefined;
  if (now !== undefined && after?.value === undefined && now.modRevision === after?.modRevision)
    return whole(step, now);
  if (now !== undefined && !now.object?.isTerminating)
    return before === undefined ? afterCreation(history, now) : afterEdit(history, before, now);
  if (before === undefined) return undefined;
  // An undo that was interrupted may have deleted the replacement.
  if (after !== undefined && !effect.isReplaced) return kept(step, "deleted later");
  return now === undefined ? step : { ...step, reason: TERMINATING };
}

/** The key has not been written since, and gets its earlier value as it was. */
function whole(step: Step, now: Version): Step {
  if (step.before === undefined) return { ...step, action: "delete" };
  return isRevivable(step.name, step.before, now) ? { ...step, reason: TERMINATING } : step;
}

/** The key exists, and did not before. */
function afterCreation(history: KeyHistory, now: PresentVersion): Step | undefined {
  const { after, step } = history;
  if (after === undefined) return undefined;
  if (isAsLeft(history, now)) return { ...step, action: "delete" };
  const isOne =
    after.object && now.object
      ? isOneObject(after, now)
      : now.createRevision === after.createRevision;
  return isOne ? edited(history, now) : kept(step, "created again");
}

/** The key exists, and did before. */
function afterEdit(history: KeyHistory, before: Version, now: PresentVersion): Step | undefined {
  const { after, step } = history;
  const isComparable = after === undefined || after.value !== undefined;
  if (isComparable && isOneObject(before, now)) return merged(history, before, now);
  if (isAsLeft(history, now)) return step;
  if (now.createRevision === after?.createRevision) return edited(history, now);
  return step.isDerived
    ? kept(step, "created again")
    : history.laterWrite(`it was created again at revision ${now.createRevision}`);
}

function merged(history: KeyHistory, before: Version, now: PresentVersion): Step | undefined {
  const { after, step } = history;
  if (!before.object || !now.object || !after?.object || !isOneObject(after, now)) return undefined;
  const merge = mergeOf(step.name, before.object, after.object, now.object);
  if (merge === undefined) return undefined;
  const { value, reason } = merge;
  if (value !== undefined)
    return { ...step, before: { value, lease: step.before?.lease ?? 0n }, reason };
  return step.isDerived ? kept(step, reason) : history.laterWrite(reason);
}

/** Whether only controllers have written the key since. */
function isAsLeft({ effect, after }: KeyHistory, now: Version): boolean {
  if (after === undefined) return false;
  return isOneObject(after, now) ? effect.editedAt === 0 : hasValue(now, after.value);
}

function hasValue({ value }: Version, other: Uint8Array | undefined): boolean {
  return value !== undefined && other !== undefined && equalBytes(value, other);
}

function isOneObject({ object }: Version, other: Version): boolean {
  return object !== undefined && object.metadata.uid === other.object?.metadata.uid;
}

function kept(step: Step, reason: string): Step {
  return { ...step, action: "keep", reason };
}

function edited(history: KeyHistory, now: PresentVersion): Step {
  const revision = history.effect.editedAt || now.modRevision;
  return history.laterWrite(`it was written again at revision ${revision}`);
}

function withLease(rules: LeaseRules, facts: PlanFacts, step: Step, { before }: KeyEffect): Step {
  const now = facts.present.get(step.name);
  // Creating the key of a lock blocks the lock, and deleting it gives the lock a second holder.
  const includesLocks = rules.includesLocks || (before !== undefined && now !== undefined);
  const { lease = 0n } = before ?? now ?? {};
  const expired = before === undefined ? new Set<bigint>() : facts.expiredLeases;
  const obstacle = leaseObstacle({ ...rules, includesLocks }, step.name, lease, expired);
  if (obstacle !== undefined) return { ...step, action: "skip", reason: obstacle };
  const restored = step.before?.lease;
  return restored ? { ...step, reason: step.reason ?? `with lease ${leaseHex(restored)}` } : step;
}

/** Why a key with this lease is not created again; undefined if it is. */
export function leaseObstacle(
  { includesLocks, dropsExpiredLeases }: LeaseRules,
  name: string,
  lease: bigint,
  expiredLeases: ReadonlySet<bigint>,
): string | undefined {
  if (!includesLocks && isLockKey(bytesOf(name), lease)) return LOCK;
  return !dropsExpiredLeases && expiredLeases.has(lease) ? LEASE_EXPIRED : undefined;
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
