// SPDX-License-Identifier: Apache-2.0
//
// The third step of an undo: each key is written only if it is still as the plan has seen it.

import { rpcErrors } from "../../api/rpc-errors.ts";
import { bytesOf } from "../../base/binary-string.ts";
import { type CallOptions, type Client, isRpcError } from "../../client/index.ts";
import { needsItsService } from "../../kubernetes/object-key.ts";
import { restoreKey } from "./restore-key.ts";
import { isWrite, LEASE_EXPIRED, type Step } from "./undo-plan.ts";

export const LEASE_DENIED = "permission denied for it, or for another key of its lease";

/** Writes in flight. */
const WRITERS = 16;

/**
 * Returns the steps as they have turned out, in the same order. One that could not be written is a
 * new object with another action.
 */
export async function writePlan(
  client: Pick<Client, "call">,
  steps: readonly Step[],
  options: () => CallOptions,
): Promise<Step[]> {
  const results = [...steps];
  for (const isLast of [false, true]) {
    const queue = [...steps.entries()]
      .filter(([, step]) => isWrite(step) && needsItsService(step.name) === isLast)
      .values();
    let hasFailed = false;
    const writer = async (): Promise<void> => {
      for (const [at, step] of queue) {
        if (hasFailed) return;
        results[at] = await writeStep(client, step, options());
      }
    };
    await Promise.all(Array.from({ length: WRITERS }, writer)).catch((error: unknown) => {
      hasFailed = true;
      throw error;
    });
  }
  return results;
}

async function writeStep(
  client: Pick<Client, "call">,
  step: Step,
  options: CallOptions,
): Promise<Step> {
  try {
    const outcome = await restoreKey(client, bytesOf(step.name), step, step.before, options);
    if (outcome === "changed") return { ...step, action: "keep", reason: "changed just now" };
    return outcome === "done" ? step : { ...step, action: "skip", reason: LEASE_EXPIRED };
  } catch (error) {
    // A lease may have keys outside the prefix; that must not stop the other writes.
    if (!step.before?.lease || !isRpcError(error, rpcErrors.permissionDenied)) throw error;
    return { ...step, action: "skip", reason: LEASE_DENIED };
  }
}
