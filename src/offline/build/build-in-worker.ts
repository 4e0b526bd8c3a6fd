// SPDX-License-Identifier: Apache-2.0

import { OperatingError } from "../../base/operating-error.ts";
import { threadUrl } from "../../base/thread-url.ts";
import type { ArgumentsOf, ResultOf } from "../../platform/call-channel.ts";
import { WorkerThread } from "../../platform/worker-thread.ts";
import type { ArchiveCursor } from "../../recovery/read/archive-cursor.ts";
import type { ReportProgress } from "../../store-conversion/progress.ts";
import type { BuildCalls, BuildJob, BuildParent, Outcome } from "./build-thread.ts";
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

/** Runs a build in a thread. Rejects with an `OperatingError` if it fails. */
export function buildInWorker(job: BuildJob, hooks: BuildHooks): Promise<void> {
  return withThread(hooks, async (thread) => resultOf(await thread.call("build", job)));
}

/** Calls a method of an `ArchiveCursor` in another thread. Rejects with an `OperatingError` if it fails. */
export type CallArchive = <Name extends keyof ArchiveCursor>(
  method: Name,
  ...args: ArgumentsOf<ArchiveCursor[Name]>
) => Promise<ResultOf<ArchiveCursor[Name]>>;

export function withArchiveThread<T>(hooks: BuildHooks, work: (call: CallArchive) => Promise<T>) {
  return withThread(hooks, (thread) =>
    work(async (method, ...args) => resultOf(await thread.call("archive", method, args)) as never),
  );
}

async function withThread<T>(
  { report, note, signal }: BuildHooks,
  work: (thread: WorkerThread<BuildCalls>) => Promise<T>,
): Promise<T> {
  if (signal.aborted) throw new StoppedError("stopped");
  const thread = new WorkerThread<BuildCalls>(threadUrl("build-thread", import.meta.url), {
    name: "directory builder",
    handlers: { report, note } satisfies BuildParent,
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

function resultOf<T>(outcome: Outcome<T>): T {
  if (outcome.kind === "rejected") throw new OperatingError(outcome.message);
  return outcome.result;
}
