// SPDX-License-Identifier: Apache-2.0
//
// The safety rules that hold for every plan, whatever has selected its writes.

import type { KeyValue } from "../../api/gen/mvccpb.ts";
import { binaryString } from "../../base/binary-string.ts";
import { printable } from "../../base/terminal-text.ts";
import { presentObject } from "../../kubernetes/stored-object.ts";
import { isOfPerson } from "../changes/change.ts";
import type { ClusterHistory } from "../history/cluster-history.ts";
import { collectorDoubts } from "../undo/collector.ts";
import { removesObject } from "../undo/dependents.ts";
import { destructiveSteps } from "../undo/destruction.ts";
import { planObjects } from "../undo/plan-objects.ts";
import { readRelatedObjects } from "../undo/read-related-objects.ts";
import { readUndo } from "../undo/read-undo.ts";
import { activeReconcilers } from "../undo/reconcilers.ts";
import { isWrite, planUndo, type Step } from "../undo/undo-plan.ts";
import type { Cluster, UndoRequest, UndoSources } from "../undo/undo-request.ts";

/** Each text is a sentence without a final period. */
export interface UndoPlan {
  readonly steps: readonly Step[];
  /** Why writing it may do harm. */
  readonly doubts: readonly string[];
  /** Why its result will not last. */
  readonly relapses: readonly string[];
  /** What the user should know before confirming it. */
  readonly notes: readonly string[];
}

/**
 * Completes the steps that write objects, and turns those that would do harm into conflicts.
 * @param lastRevision the last one of the mistake
 */
export async function checkPlan(
  cluster: Cluster & { readonly history: ClusterHistory },
  given: readonly Step[],
  lastRevision: number,
): Promise<UndoPlan> {
  const related = await readRelatedObjects(cluster, given);
  const steps = planObjects(given, related, Date.now());
  const managers = new Set(steps.filter(isWrite).flatMap(({ mistake }) => mistake?.manager ?? []));
  return {
    steps,
    doubts: [...related.doubts, ...(await collectorDoubts(cluster.history, steps, lastRevision))],
    relapses: await activeReconcilers(cluster, steps),
    notes: [...managers]
      .filter((manager) => !isOfPerson(manager))
      .map(
        (manager) =>
          `${printable(manager)} has made this change. If that program still runs, it may make it again, so stop it or correct its input`,
      ),
  };
}

/** The undo of a period under a prefix, with the history from which it was planned. */
export async function preparePeriodUndo(request: UndoRequest, sources: UndoSources) {
  const history = await readUndo(request, sources);
  const steps = planUndo(request, history);
  const lastRevision = steps
    .filter(isWrite)
    .reduce((last, { name }) => Math.max(last, history.changes.keys.get(name)?.revision ?? 0), 0);
  const plan = await checkPlan(sources, steps, lastRevision);
  return { ...plan, doubts: [...history.doubts, ...plan.doubts], history };
}

/**
 * The undo of one key writes its earlier value as it is, but it destroys nothing either.
 * @param earlier undefined to delete the key
 * @returns `conflict`: why it must not be written
 */
export async function checkKeyUndo(
  cluster: Cluster,
  now: KeyValue,
  earlier: KeyValue | undefined,
): Promise<{ readonly conflict: string | undefined; readonly doubts: readonly string[] }> {
  const name = binaryString(now.key);
  const step: Step = {
    name,
    action: earlier === undefined ? "delete" : "restore",
    reason: undefined,
    before: earlier,
    ...presentObject(name, now.value),
    modRevision: now.modRevision,
    staysDeleted: false,
    mistakeRevision: 0,
  };
  const related = await readRelatedObjects(cluster, removesObject(step) ? [step] : []);
  return { conflict: destructiveSteps([step], related).get(name), doubts: related.doubts };
}
