// SPDX-License-Identifier: Apache-2.0
//
// The safety rules that hold for every plan, whatever has selected its writes.

import { printable } from "../../base/terminal-text.ts";
import { isOfPerson } from "../changes/change.ts";
import type { ClusterHistory } from "../history/cluster-history.ts";
import { collectorDoubts } from "../undo/collector.ts";
import { planObjects } from "../undo/plan-objects.ts";
import { readRelatedObjects } from "../undo/read-related-objects.ts";
import { activeReconcilers } from "../undo/reconcilers.ts";
import { isWrite, type Step } from "../undo/step.ts";
import type { Cluster } from "../undo/undo-request.ts";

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
