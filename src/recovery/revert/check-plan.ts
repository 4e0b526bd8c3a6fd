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

/** These only follow other objects. */
const CONTROL_PLANE = /^(kube-|kubelet$|k3s$)/;

/** Each text is a sentence without a final period. */
export interface UndoPlan {
  readonly steps: readonly Step[];
  /** Why writing it may do harm. */
  readonly doubts: readonly string[];
  /** Why its result will not last. */
  readonly relapses: readonly string[];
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
  return {
    steps,
    doubts: [...related.doubts, ...(await collectorDoubts(cluster.history, steps, lastRevision))],
    relapses: [...(await activeReconcilers(cluster, steps)), ...otherPrograms(steps)],
  };
}

/** Nothing in etcd shows whether another program than Argo CD or Flux has been stopped. */
function otherPrograms(steps: readonly Step[]): string[] {
  const managers = steps
    .filter(isWrite)
    .flatMap(({ mistake }) => (!mistake?.isCascade && mistake?.manager) || []);
  return [...new Set(managers)]
    .filter((manager) => !isOfPerson(manager) && !CONTROL_PLANE.test(manager))
    .map(
      (manager) =>
        `${printable(manager)} has made this change, and may make it again unless it is stopped, which this cluster does not show; ` +
        "correct its input, and until then stop it, for example with `kubectl scale deployment NAME --replicas=0`",
    );
}
