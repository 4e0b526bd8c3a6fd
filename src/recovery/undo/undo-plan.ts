// SPDX-License-Identifier: Apache-2.0
//
// The second step of an undo: what to do with each key. It needs no I/O.

import { bytesOf } from "../../base/binary-string.ts";
import { leaseHex } from "../../base/lease-hex.ts";
import { differingFields } from "../../kubernetes/revert-fields.ts";
import { StoredObject } from "../../kubernetes/stored-object.ts";
import type { KeyChange } from "./key-changes.ts";
import { mergeOf } from "./merge.ts";
import { isLockKey } from "./restore-key.ts";
import type { UndoRequest } from "./undo-request.ts";

export const LOCK = "a lock or election";
export const LEASE_EXPIRED = "its lease has expired";

/** Of a key that was written after the history had been read. */
const UNKNOWN_CHANGE = { existed: false, before: undefined, revision: 0, isDeleted: false };

/** A key as the cluster has it now. */
export interface PresentKey {
  readonly createRevision: number;
  readonly modRevision: number;
  readonly lease: bigint;
  /** Whether its value is the one that the undo would write. */
  readonly hasEarlierValue: boolean;
  readonly isSelected: boolean;
  /** Set if it is an object of Kubernetes. */
  readonly object?: StoredObject | undefined;
  /** Whether it is an object that cannot be decoded. */
  readonly isOpaque?: boolean;
}

/** Keys are binary strings. */
export interface UndoFacts {
  readonly targetRevision: number;
  readonly changes: {
    /** The last revision of the mistake. */
    readonly untilRevision: number;
    readonly keys: ReadonlyMap<string, KeyChange>;
  };
  /** Whether every missing key comes back, so that it does not matter when it was deleted. */
  readonly wantsAllKeys: boolean;
  /** The keys that exist, and have changed since the target. */
  readonly present: ReadonlyMap<string, PresentKey>;
  readonly expiredLeases: ReadonlySet<bigint>;
}

type Rules = Omit<UndoRequest, "range" | "target">;
type Action = "restore" | "delete" | "keep" | "skip" | "exclude" | "conflict";

export interface Step {
  readonly name: string;
  /** What is written. For a delete, that is an object with the marks of its termination, or nothing. */
  readonly before: KeyChange["before"];
  /** The guard of the write; 0 for a key that does not exist. */
  readonly modRevision: number;
  /** Whether the key stays deleted, although `--deleted` would bring it back. */
  readonly staysDeleted: boolean;
  /** The revision at which the mistake changed the key; 0 if it did not, or if the key has been deleted since. */
  readonly mistakeRevision: number;
  readonly action: Action;
  readonly reason: string | undefined;
  /** The present object, if the key has one. */
  readonly now?: StoredObject | undefined;
  /** Whether the key has an object now that cannot be decoded, such as an encrypted one. */
  readonly isOpaque?: boolean;
  /** The field manager of the write to revert, and whether that was a controller's reaction to a delete. */
  readonly mistake?: { readonly manager: string | undefined; readonly isCascade: boolean };
  /** Whether a controller maintains the object, and may replace it. */
  readonly isDerived?: boolean;
  /** Whether the key is deleted before it is written, so that its watchers see two objects. */
  readonly isReplaced?: boolean;
  /** The steps of one round are written concurrently, and before those of the next. */
  readonly round?: number;
  /** What remains to be done, or cannot come back. */
  readonly omission?: string;
  /** Those of its writes, once they are done. */
  readonly revisions?: readonly number[];
}

/** What to do with each key that differs from the target, in key order. */
export function planUndo(rules: Rules, facts: UndoFacts): Step[] {
  const { changes, present } = facts;
  const names = [...new Set([...changes.keys.keys(), ...present.keys()])].sort();
  return names.flatMap((name) => {
    const now = present.get(name);
    const change = changes.keys.get(name) ?? { ...UNKNOWN_CHANGE, isSelected: !!now?.isSelected };
    return (change.isSelected ? stepOf : exclusionOf)(rules, facts, name, change, now) ?? [];
  });
}

/** The lease that a key would have again. */
export function leaseToRestore(change: KeyChange, now: PresentKey | undefined): bigint {
  return (now === undefined ? change.first : change.before)?.lease ?? 0n;
}

function stepOf(
  { isDeletedOnly, dropsExpiredLeases, includesLocks, until }: Rules,
  facts: UndoFacts,
  name: string,
  change: KeyChange,
  now: PresentKey | undefined,
): Step | undefined {
  const isExpired = facts.expiredLeases.has(leaseToRestore(change, now));
  const before = withoutLease(change.before, isExpired && dropsExpiredLeases);
  const lacksLease = isExpired && !dropsExpiredLeases;
  const decision = isRevived(isDeletedOnly, facts, name, change, now)
    ? TERMINATING
    : (isDeletedOnly ? decideDeleted : decide)({ ...change, before }, now, facts, lacksLease);
  if (decision === undefined) return undefined;
  const isLock = !includesLocks && isLockKey(bytesOf(name), lockLease(change, now));
  const step = {
    name,
    before,
    modRevision: now?.modRevision ?? 0,
    staysDeleted: now === undefined && decision.action === "keep" && !lacksLease && !isLock,
    mistakeRevision: isDeletedOnly ? 0 : mistakeRevisionOf(facts, change, now),
    now: now?.object,
    isOpaque: now?.isOpaque ?? false,
    ...decision,
  };
  if (step.action === "keep" && step.mistakeRevision > 0)
    return withoutMistake(step, change, until === undefined);
  return isWrite(step) && isLock ? { ...step, action: "skip", reason: LOCK } : step;
}

function withoutLease(pair: KeyChange["before"], dropsLease: boolean): KeyChange["before"] {
  return pair && dropsLease ? { ...pair, lease: 0n } : pair;
}

/** Creating the key of a lock blocks the lock, and deleting it gives the lock a second holder. */
function lockLease(change: KeyChange, now: PresentKey | undefined): bigint {
  if (now === undefined) return leaseToRestore(change, now);
  return change.before === undefined ? now.lease : 0n;
}

function mistakeRevisionOf(
  { changes: { untilRevision } }: UndoFacts,
  { first }: KeyChange,
  now: PresentKey | undefined,
): number {
  const { revision = 0 } = first ?? {};
  // A key that was created anew after the mistake has nothing of it.
  const hasLasted = now !== undefined && now.createRevision <= untilRevision;
  return hasLasted && revision <= untilRevision ? revision : 0;
}

/**
 * An object that was written again, if only by a controller, loses the fields that the mistake has set.
 * @param isGuessed whether the mistake is just the first write after the target
 */
function withoutMistake(
  kept: Step,
  { before, after }: KeyChange,
  isGuessed: boolean,
): Step | undefined {
  const { name, now } = kept;
  const [old, changed] = [before?.value, after].map((value) => StoredObject.of(name, value));
  const isOne = [old, changed].every((each) => each?.metadata.uid === now?.metadata.uid);
  if (!before || !old || !changed || !now || !isOne || now.isTerminating || changed.isTerminating)
    return kept;
  // If that write has set only the status, a later edit may be what was meant.
  const isEdited = ({ root }: StoredObject): boolean => differingFields(old.root, root).length > 0;
  if (!isEdited(changed) && isEdited(now))
    return isGuessed ? kept : { ...kept, mistakeRevision: 0 };
  const merge = mergeOf(name, old, changed, now);
  if (merge?.value === undefined) return merge && { ...kept, reason: merge.reason };
  const { value, reason } = merge;
  return { ...kept, action: "restore", before: { value, lease: before.lease }, reason };
}

const TERMINATING = { action: "restore", reason: "it is terminating" } as const;

/** An object that is still terminating counts as deleted. */
function isRevived(
  isDeletedOnly: boolean,
  { changes }: UndoFacts,
  name: string,
  { before }: KeyChange,
  now: PresentKey | undefined,
): boolean {
  // Outside of --deleted, a termination after the mistake may be intended.
  if (!isDeletedOnly && (now?.modRevision ?? 0) > changes.untilRevision) return false;
  const earlier = now?.object?.isTerminating ? StoredObject.of(name, before?.value) : undefined;
  return earlier?.isTerminating === false && earlier.metadata.uid === now?.object?.metadata.uid;
}

/** The step of a key that only the selection keeps from being written. */
function exclusionOf(
  { isDeletedOnly, selection }: Rules,
  facts: UndoFacts,
  name: string,
  change: KeyChange,
  now: PresentKey | undefined,
): Step | undefined {
  const decision = (isDeletedOnly ? decideDeleted : decide)(change, now, facts, false);
  // If no key is selected, no revision is the mistake.
  if (!(facts.changes.untilRevision === 0 ? decision : isWrite(decision))) return undefined;
  const reason = selection.isClusterWide(name) ? "cluster-wide" : undefined;
  const unknown = { before: undefined, modRevision: 0, mistakeRevision: 0, staysDeleted: false };
  return { ...unknown, name, action: "exclude", reason };
}

/** Undefined for a key that already is as it was, such as after an interrupted run. */
function decide(
  { before, existed, revision, isDeleted }: KeyChange,
  now: PresentKey | undefined,
  { changes: { untilRevision } }: UndoFacts,
  isLeaseExpired: boolean,
): Pick<Step, "action" | "reason"> | undefined {
  if (now === undefined && !existed) return undefined;
  if (now && before && now.lease === before.lease && now.hasEarlierValue) return undefined;
  if (now !== undefined && (now.modRevision !== revision || revision > untilRevision))
    return { action: "keep", reason: `written at revision ${now.modRevision}` };
  if (now === undefined && (!isDeleted || revision > untilRevision))
    return { action: "keep", reason: `deleted ${isDeleted ? "at" : "after"} revision ${revision}` };
  if (isLeaseExpired) return { action: "skip", reason: LEASE_EXPIRED };
  if (before === undefined) return { action: "delete", reason: undefined };
  const reason = before.lease === 0n ? undefined : `with lease ${leaseHex(before.lease)}`;
  return { action: "restore", reason };
}

/** Like `decide`, for `--deleted`. The reasons have the revisions from which a user chooses `--to`. */
function decideDeleted(
  change: KeyChange,
  now: PresentKey | undefined,
  history: UndoFacts,
  isLeaseExpired: boolean,
): ReturnType<typeof decide> {
  const { existed, first, revision, isDeleted } = change;
  const decision = decide(
    { ...change, isDeleted: isDeleted || history.wantsAllKeys },
    now,
    history,
    isLeaseExpired,
  );
  if (now !== undefined) {
    const isReplaced = decision && existed && now.createRevision > history.targetRevision;
    const reason = `created again at revision ${now.createRevision}`;
    return isReplaced ? { action: "keep", reason } : undefined;
  }
  if (decision?.action !== "restore") return decision;
  const changed = first && first.revision < revision && `changed at revision ${first.revision}`;
  const deleted = `deleted ${isDeleted ? "at" : "after"} revision ${revision}`;
  return { ...decision, reason: [changed, deleted, decision.reason].filter(Boolean).join(", ") };
}

export function isWrite(step: Pick<Step, "action"> | undefined): boolean {
  return step?.action === "restore" || step?.action === "delete";
}
