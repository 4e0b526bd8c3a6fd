// SPDX-License-Identifier: Apache-2.0
//
// The steps that revert one change. They compare values instead of revisions, so they also hold after a restore.

import type { KeyValue } from "../../api/gen/mvccpb.ts";
import { bytesOf } from "../../base/binary-string.ts";
import { equalBytes } from "../../base/bytes.ts";
import { isAutomatic, locate } from "../../kubernetes/object-key.ts";
import { StoredObject } from "../../kubernetes/stored-object.ts";
import { mergeOf } from "../undo/merge.ts";
import { conflict } from "../undo/plan-objects.ts";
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

type Rules = Pick<UndoRequest, "dropsExpiredLeases" | "includesLocks">;

/** In key order. A key that is as it was before the change has no step. */
export function planChange(rules: Rules, { effects, present, expiredLeases }: ChangeFacts): Step[] {
  const steps = [...effects]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([name, effect]) => {
      const now = present.get(name);
      const step = stepOf(name, effect, now);
      if (step === undefined || !isWrite(step)) return step ?? [];
      if (effect.isInterleaved)
        return conflict(step, `revision ${effect.editedAt} wrote it between the writes to revert`);
      if (effect.mayBeTerminating) return conflict(step, twoVersions(effect));
      const lease = (step.before ?? now)?.lease ?? 0n;
      if (!rules.includesLocks && !(step.before && now) && isLockKey(bytesOf(name), lease))
        return { ...step, action: "skip", reason: LOCK } as const;
      if (step.before === undefined || !expiredLeases.has(lease)) return step;
      return rules.dropsExpiredLeases
        ? { ...step, before: { ...step.before, lease: 0n } }
        : ({ ...step, action: "skip", reason: LEASE_EXPIRED } as const);
    });
  return withWholeReleases(steps);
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
  const releaseOf = ({ name }: Step) =>
    HELM_RELEASE.test(locate(name)?.name ?? "") ? name.replace(/\.v\d+$/, "") : undefined;
  const blocked = new Set(
    steps.flatMap((step) => (step.action === "conflict" && releaseOf(step)) || []),
  );
  return steps.map((step) =>
    isWrite(step) && blocked.has(releaseOf(step) ?? "")
      ? conflict(step, "Helm has run again since; correct the release with helm upgrade")
      : step,
  );
}

function stepOf(name: string, effect: KeyEffect, kv: KeyValue | undefined): Step | undefined {
  const { before, after, editedAt } = effect;
  const [old, changed, now] = [before, after, kv].map((each) => StoredObject.of(name, each?.value));
  const isDerived =
    (effect.isCascade && (old?.isControlled === true || isAutomatic(name))) ||
    (after === undefined &&
      old !== undefined &&
      isOfControllers(name, old) &&
      (effect.isCascade || isAutomatic(name)));
  const facts = { name, before, now, isDerived, staysDeleted: false, mistakeRevision: 0 };
  const step: Step = {
    ...facts,
    modRevision: kv?.modRevision ?? 0,
    action: "restore",
    reason: undefined,
  };
  const keep = (reason: string): Step => ({ ...step, action: "keep", reason });
  const edited = (): Step =>
    conflict(step, `it was written again at revision ${editedAt || kv?.modRevision}`);
  const isSame = (one?: StoredObject) =>
    one !== undefined && one.metadata.uid === now?.metadata.uid;
  if (kv === undefined || now?.isTerminating) {
    if (before === undefined) return undefined;
    // An undo that was interrupted may have deleted the replacement.
    if (after !== undefined && !effect.isReplaced) return keep("deleted later");
    return now === undefined ? step : { ...step, reason: "it is terminating" };
  }
  const isAsLeft = isSame(changed)
    ? editedAt === 0
    : after !== undefined && equalBytes(after.value, kv.value);
  if (before === undefined) {
    if (after === undefined) return undefined;
    if (isAsLeft) return { ...step, action: "delete" };
    return (changed && now ? isSame(changed) : kv.createRevision === after.createRevision)
      ? edited()
      : keep("created again");
  }
  if (old && now && isSame(old)) {
    const merge = changed && isSame(changed) ? mergeOf(name, old, changed, now) : undefined;
    if (merge?.value === undefined)
      return merge && (isDerived ? keep(merge.reason) : conflict(step, merge.reason));
    return { ...step, before: { value: merge.value, lease: before.lease }, reason: merge.reason };
  }
  if (equalBytes(before.value, kv.value) && before.lease === kv.lease) return undefined;
  if (isAsLeft) return step;
  if (after !== undefined && kv.createRevision === after.createRevision) return edited();
  return isDerived
    ? keep("created again")
    : conflict(step, `it was created again at revision ${kv.createRevision}`);
}
