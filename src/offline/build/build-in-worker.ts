// SPDX-License-Identifier: Apache-2.0

import { threadUrl } from "../../base/thread-url.ts";
import { resultOf, type WorkHooks, withWorkThread } from "../../member/conversion/work-thread.ts";
import type { BuildCalls, BuildJob } from "./build-thread.ts";
import type { RestoreNote } from "./restore-build.ts";

/** Progress reports and cancellation of a build. */
export interface BuildHooks extends WorkHooks {
  /** Called after each step; an export has none. */
  readonly note: (note: RestoreNote) => void;
  /** Called before the result gets its name. If it throws, the result is deleted. */
  readonly confirm?: () => void;
}

/** Runs a build in a thread. Rejects with an `OperatingError` if it fails. */
export function buildInWorker(job: BuildJob, hooks: BuildHooks): Promise<void> {
  const entry = { url: threadUrl("build-thread", import.meta.url), name: "directory builder" };
  return withWorkThread<BuildCalls, void>(entry, hooks, async (thread) =>
    resultOf(await thread.call("build", job)),
  );
}
