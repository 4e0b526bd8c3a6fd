// SPDX-License-Identifier: Apache-2.0

import { allocate } from "../undo/allocate.ts";
import { shown } from "../undo/conflict.ts";
import { readBack } from "../undo/read-back.ts";
import type { Step } from "../undo/step.ts";
import { type Cluster, callOptions } from "../undo/undo-request.ts";
import { type Written, writePlan } from "../undo/write-plan.ts";
import type { UndoPlan } from "./check-plan.ts";

const UNALLOCATED =
  "the ports and addresses of some Services could not be reserved or released; create no Service for three minutes";

export interface UndoResult {
  /** As they have turned out. */
  readonly steps: readonly Step[];
  /** What the writes have not achieved, apart from the omissions of the steps. */
  readonly omissions: readonly string[];
}

/**
 * Writes a plan, and reads its objects back.
 * @param signal ends the writing after the writes in flight
 * @param onWritten is called when the writing has ended, also after a failure
 * @throws that failure, or the signal's reason
 */
export async function applyUndo(
  cluster: Cluster,
  plan: UndoPlan,
  signal: AbortSignal,
  onWritten: (written: Written) => void,
): Promise<UndoResult> {
  const written = await writePlan(cluster.client, plan.steps, () => callOptions(cluster), signal);
  const { steps, failure } = written;
  onWritten(written);
  if (failure !== undefined) {
    // A repetition has no step for the Services that are written. The first failure says more than a second.
    await allocate(cluster, steps).catch(() => {});
    throw failure.cause;
  }
  const isAllocated = await allocate(cluster, steps);
  const lost = (await readBack(cluster, steps)).map(
    ([{ name }, fate]) =>
      `${shown(name)} has not stayed: ${fate}; etcdx changes --all shows by whom`,
  );
  return { steps, omissions: [...(isAllocated ? [] : [UNALLOCATED]), ...lost] };
}
