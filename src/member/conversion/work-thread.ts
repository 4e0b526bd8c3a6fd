// SPDX-License-Identifier: Apache-2.0
//
// Work on a store blocks on the disk. In a thread of its own, it leaves the main thread free for
// signals and the progress.

import { OperatingError } from "../../base/operating-error.ts";
import { WorkerThread } from "../../platform/worker-thread.ts";
import type { Outcome } from "./describe-failure.ts";
import type { ReportProgress } from "./progress.ts";

const NURSERY_MIB = 3;

export interface WorkHooks {
  readonly report: ReportProgress;
  /** Aborts the work; it then rejects with a `StoppedError` and leaves no files. */
  readonly signal: AbortSignal;
}

/** The work was aborted. */
export class StoppedError extends Error {
  override readonly name = "StoppedError";
}

/** Starts a thread, whose notifications go to the hooks, and stops it after the work. */
export async function withWorkThread<Calls extends object, T>(
  { url, name }: { readonly url: URL; readonly name: string },
  { signal, ...handlers }: WorkHooks,
  work: (thread: WorkerThread<Calls>) => Promise<T>,
): Promise<T> {
  if (signal.aborted) throw new StoppedError("stopped");
  const thread = new WorkerThread<Calls>(url, {
    name,
    handlers,
    // Rows are short-lived, so a large nursery has no benefit.
    resourceLimits: { maxYoungGenerationSizeMb: NURSERY_MIB },
  });
  // The work may be waiting for a cluster instead of the thread.
  const stopped = Promise.withResolvers<never>();
  const stop = (): void => stopped.reject(new StoppedError("stopped"));
  signal.addEventListener("abort", stop);
  try {
    return await Promise.race([stopped.promise, work(thread)]);
  } finally {
    signal.removeEventListener("abort", stop);
    await thread.stop();
  }
}

export function resultOf<T>(outcome: Outcome<T>): T {
  if (outcome.kind === "rejected") throw new OperatingError(outcome.message);
  return outcome.result;
}
