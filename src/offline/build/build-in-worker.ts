// SPDX-License-Identifier: Apache-2.0

import { once } from "node:events";
import { Worker } from "node:worker_threads";
import { threadUrl } from "../../base/thread-url.ts";
import { OfflineError } from "../errors.ts";
import type { ReportProgress } from "../progress.ts";
import type { BuildAnswer, BuildJob } from "./build-thread.ts";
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

/** The same for a job that has a result. */
export async function runInWorker(job: BuildJob, hooks: BuildHooks): Promise<unknown> {
  const { report, note, signal } = hooks;
  if (signal.aborted) throw new StoppedError("stopped");
  const worker = new Worker(threadUrl("build-thread", import.meta.url), {
    workerData: job,
    name: "directory builder",
    // Rows are short-lived, so a large nursery has no benefit.
    resourceLimits: { maxYoungGenerationSizeMb: NURSERY_MIB },
  });
  const ended = once(worker, "exit");
  const done = Promise.withResolvers<unknown>();
  const stop = (): void => done.reject(new StoppedError("stopped"));
  signal.addEventListener("abort", stop);
  worker.on("error", (error) => done.reject(error));
  worker.on("exit", () => done.reject(new Error("the build thread exited early")));
  worker.on("message", (answer: BuildAnswer) => {
    switch (answer.kind) {
      case "progress":
        return report(answer.done, answer.total);
      case "note":
        return note(answer.note);
      case "built":
        return done.resolve(answer.result);
      case "refused":
        return done.reject(new OfflineError(answer.message));
      case "broken":
        return done.reject(answer.error);
    }
  });
  try {
    return await done.promise;
  } finally {
    signal.removeEventListener("abort", stop);
    void worker.terminate();
    await ended;
  }
}
