// SPDX-License-Identifier: Apache-2.0
//
// Each key is written only if it is still as the plan has seen it.

import { rpcErrors } from "../../api/rpc-errors.ts";
import { bytesOf } from "../../base/binary-string.ts";
import { type CallOptions, type Client, isRpcError } from "../../client/index.ts";
import { restoreKey } from "./restore-key.ts";
import { isWrite, LEASE_EXPIRED, type Step } from "./step.ts";

export const LEASE_DENIED = "permission denied for it, or for another key of its lease";

export const CHANGED = "changed just now";

/** Writes in flight. */
const WRITERS = 16;

export interface Written {
  /** As they have turned out, in the plan's order. A step that could not be written has another action. */
  readonly steps: readonly Step[];
  /** What has ended the writing early. The steps without revisions may then be unwritten. */
  readonly failure: { readonly cause: unknown } | undefined;
}

/** @param signal ends the writing after the writes in flight, with its reason as the failure */
export async function writePlan(
  client: Pick<Client, "call">,
  plan: readonly Step[],
  options: () => CallOptions,
  signal?: AbortSignal,
): Promise<Written> {
  const steps = [...plan];
  let failure: Written["failure"];
  const writer = async (queue: Iterable<[number, Step]>): Promise<void> => {
    for (const [at, step] of queue) {
      if (signal?.aborted) failure ??= { cause: signal.reason };
      if (failure !== undefined) return;
      const revisions: number[] = [];
      const result = await writeStep(client, step, options(), revisions).catch((cause: unknown) => {
        failure ??= { cause };
        return step;
      });
      steps[at] = { ...result, revisions };
    }
  };
  const writes = [...plan.entries()].filter(([, step]) => isWrite(step));
  const rounds = Map.groupBy(writes, ([, { round = 0 }]) => round);
  for (const [, round] of [...rounds].sort(([a], [b]) => a - b)) {
    const queue = round.values();
    await Promise.all(Array.from({ length: WRITERS }, () => writer(queue)));
  }
  return { steps, failure };
}

/** @param revisions receives those of its writes */
async function writeStep(
  client: Pick<Client, "call">,
  step: Step,
  options: CallOptions,
  revisions: number[],
): Promise<Step> {
  try {
    const write = (now: Step | undefined, value: Step["before"]) =>
      restoreKey(client, bytesOf(step.name), now, value, options, (at) => revisions.push(at));
    let outcome = await write(step, step.isReplaced ? undefined : step.before);
    if (step.isReplaced && outcome === "done") outcome = await write(undefined, step.before);
    if (outcome === "changed") return { ...step, action: "keep", reason: CHANGED };
    return outcome === "done" ? step : { ...step, action: "skip", reason: LEASE_EXPIRED };
  } catch (error) {
    // A lease may have keys outside the prefix; that must not stop the other writes.
    if (!step.before?.lease || !isRpcError(error, rpcErrors.permissionDenied)) throw error;
    return { ...step, action: "skip", reason: LEASE_DENIED };
  }
}
