// SPDX-License-Identifier: Apache-2.0

import type { KeyValue } from "../../api/gen/mvccpb.ts";
import { binaryString } from "../../base/binary-string.ts";
import { allocate } from "../undo/allocate.ts";
import { destructiveSteps } from "../undo/destruction.ts";
import { expiredAmong } from "../undo/expired-leases.ts";
import { planObjects } from "../undo/plan-objects.ts";
import { readRelatedObjects } from "../undo/read-related-objects.ts";
import { activeReconcilers } from "../undo/reconcilers.ts";
import { restoreKey } from "../undo/restore-key.ts";
import { isWrite, LEASE_EXPIRED } from "../undo/step.ts";
import { type Cluster, callOptions, type LeaseRules } from "../undo/undo-request.ts";
import { CHANGED } from "../undo/write-plan.ts";
import { planKeys, presentVersion } from "./plan-keys.ts";

export interface KeyUndo extends LeaseRules {
  readonly key: Uint8Array;
  readonly now: KeyValue | undefined;
  /** Undefined to delete the key. */
  readonly earlier: KeyValue | undefined;
}

export interface KeyUndoPlan {
  /** Why it must not be written: `LOCK`, `LEASE_EXPIRED`, or a sentence on what it would destroy. */
  readonly refusal: string | undefined;
  /** Why it may do harm. These include what is a conflict in other plans. */
  readonly doubts: readonly string[];
  /** Why its result will not last. */
  readonly relapses: readonly string[];
  /** The lease that the key will have. */
  readonly lease: bigint;
  /** Returns why it has written nothing, which is `CHANGED` or `LEASE_EXPIRED`; undefined on success. */
  readonly write: () => Promise<string | undefined>;
}

/** The undo of one key writes its earlier value as it is, but it destroys nothing either. */
export async function prepareKeyUndo(cluster: Cluster, undo: KeyUndo): Promise<KeyUndoPlan> {
  const { key, now, earlier } = undo;
  const name = binaryString(key);
  const after = now && { createRevision: now.createRevision, modRevision: now.modRevision };
  const steps = planKeys(
    { ...undo, laterWrite: (step) => step },
    {
      effects: new Map([[name, { before: earlier, after, revisions: [], editedAt: 0 }]]),
      present: new Map(now && [[name, presentVersion(name, now)]]),
      expiredLeases: await expiredAmong(cluster, [earlier?.lease ?? 0n]),
    },
  );
  const related = await readRelatedObjects(cluster, steps);
  const conflicts = planObjects(steps, related, Date.now()).filter(
    (it) => it.action === "conflict",
  );
  // A key that already is as wanted is written too, so that the next undo reverts this one.
  const [step] = steps;
  const wanted = step ? step.before : now;
  return {
    refusal: step && !isWrite(step) ? step.reason : destructiveSteps(steps, related).get(name),
    doubts: [...related.doubts, ...conflicts.flatMap(({ reason }) => reason ?? [])],
    relapses: await activeReconcilers(cluster, steps),
    lease: wanted?.lease ?? 0n,
    write: async () => {
      const [revisions, options] = [[] as number[], callOptions(cluster)];
      const note = (revision: number) => revisions.push(revision);
      const outcome = await restoreKey(cluster.client, key, now, wanted, options, note);
      if (step !== undefined) await allocate(cluster, [{ ...step, revisions }]);
      return { done: undefined, changed: CHANGED, leaseExpired: LEASE_EXPIRED }[outcome];
    },
  };
}
