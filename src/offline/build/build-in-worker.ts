// SPDX-License-Identifier: Apache-2.0

import { threadUrl } from "../../base/thread-url.ts";
import { WorkerThread } from "../../platform/worker-thread.ts";
import { OfflineError } from "../errors.ts";
import type { ReportProgress } from "../progress.ts";
import type { BuildCalls, BuildJob, BuildParent } from "./build-thread.ts";
import type { RestoreNote } from "./restore-build.ts";

const NURSERY_MIB = 3;

/** Progress reports and cancellation of a build. */
export interface BuildHooks {
  readonly report: ReportProgress;
  /** Called after each step; an export has none. */
  readonly note: (note: RestoreNote) => void;
  /** Aborts the work; it then rejects with a `StoppedError` and leaves no files. */
  readonly signal: AbortSignal;
}

/** The work was aborted. */
export class StoppedError extends Error {
  override readonly name = "StoppedError";
}

/** Runs a build in a thread. Rejects with an `OfflineError` if it fails. */
export async function buildInWorker(job: BuildJob, hooks: BuildHooks): Promise<void> {
  await runInWorker(job, hooks);
}

/** Runs a job that has a result in a thread. Rejects with an `OfflineError` if it fails. */
export async function runInWorker(job: BuildJob, hooks: BuildHooks): Promise<unknown> {
  const { report, note, signal } = hooks;
  if (signal.aborted) throw new StoppedError("stopped");
  const thread = new WorkerThread<BuildCalls>(threadUrl("build-thread", import.meta.url), {
    name: "directory builder",
    handlers: { report, note } satisfies BuildParent,
    // Rows are short-lived, so a large nursery has no benefit.
    resourceLimits: { maxYoungGenerationSizeMb: NURSERY_MIB },
  });
  const stop = (): void => void thread.stop(new StoppedError("stopped"));
  signal.addEventListener("abort", stop);
  try {
    const outcome = await thread.call("build", job);
    if (outcome.kind === "rejected") throw new OfflineError(outcome.message);
    return outcome.result;
  } finally {
    signal.removeEventListener("abort", stop);
    await thread.stop();
  }
}
