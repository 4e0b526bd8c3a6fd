// SPDX-License-Identifier: Apache-2.0
//
// The third step of an undo: each key is written only if it is still as the plan has seen it.

import { rpcErrors } from "../../api/rpc-errors.ts";
import { bytesOf } from "../../base/binary-string.ts";
import { type CallOptions, type Client, isRpcError } from "../../client/index.ts";
import { restoreKey } from "./restore-key.ts";
import { isWrite, LEASE_EXPIRED, type Step } from "./undo-plan.ts";

export const LEASE_DENIED = "permission denied for it, or for another key of its lease";

export const CHANGED = "changed just now";

/** Writes in flight. */
const WRITERS = 16;

/**
 * Returns the steps as they have turned out, in the same order. One that could not be written has
 * another action.
 */
export async function writePlan(
  client: Pick<Client, "call">,
  steps: readonly Step[],
  options: () => CallOptions,
): Promise<Step[]> {
  const results = [...steps];
  const writes = [...steps.entries()].filter(([, step]) => isWrite(step));
  const rounds = Map.groupBy(writes, ([, { round = 0 }]) => round);
  for (const [, round] of [...rounds].sort(([a], [b]) => a - b)) {
    const queue = round.values();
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
    const [key, revisions] = [bytesOf(step.name), [] as number[]];
    const write = (now: Step | undefined, value: Step["before"]) =>
      restoreKey(client, key, now, value, options, (revision) => revisions.push(revision));
    let outcome = await write(step, step.isReplaced ? undefined : step.before);
    if (step.isReplaced && outcome === "done") outcome = await write(undefined, step.before);
    if (outcome === "changed") return { ...step, revisions, action: "keep", reason: CHANGED };
    return outcome === "done"
      ? { ...step, revisions }
      : { ...step, action: "skip", reason: LEASE_EXPIRED };
  } catch (error) {
    // A lease may have keys outside the prefix; that must not stop the other writes.
    if (!step.before?.lease || !isRpcError(error, rpcErrors.permissionDenied)) throw error;
    return { ...step, action: "skip", reason: LEASE_DENIED };
  }
}
