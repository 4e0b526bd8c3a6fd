// SPDX-License-Identifier: Apache-2.0
//
// The thread that builds a directory. Its work blocks on the disk, so the main thread stays free
// for signals and the progress.

import { parentPort, workerData } from "node:worker_threads";
import { invariant } from "../../base/invariant.ts";
import { BackendError } from "../../core/backend/index.ts";
import { NodeDisk } from "../../platform/node-disk.ts";
import { describeFailure, type Spelling } from "../describe-failure.ts";
import { OfflineError } from "../errors.ts";
import { buildDefragmented, type DefragmentJob } from "./defragment-build.ts";
import { buildExported, type ExportJob } from "./export-build.ts";
import type { ChangesJob } from "./replay-archive.ts";
import { buildRestored, type RestoreJob, type RestoreNote } from "./restore-build.ts";

export type BuildJob = { readonly spelling: Spelling } & (
  | ({ readonly kind: "restore" } & RestoreJob)
  | ({ readonly kind: "export" } & ExportJob)
  | ({ readonly kind: "defragment" } & DefragmentJob)
  | ({ readonly kind: "changes" } & ChangesJob)
);

export type BuildAnswer =
  | { readonly kind: "progress"; readonly done: number; readonly total: number }
  | { readonly kind: "note"; readonly note: RestoreNote }
  | { readonly kind: "built"; readonly result: unknown }
  /** Messages for the user. */
  | { readonly kind: "refused"; readonly message: string }
  | { readonly kind: "broken"; readonly error: unknown };

async function serve(job: BuildJob): Promise<void> {
  const port = parentPort;
  invariant(port !== null, "a directory is built in a thread of its own");
  const answer = (message: BuildAnswer): void => port.postMessage(message);
  const progress = (done: number, total: number): void => {
    answer({ kind: "progress", done, total });
  };
  const note = (about: RestoreNote): void => answer({ kind: "note", note: about });
  const disk = new NodeDisk();
  try {
    let result: unknown;
    if (job.kind === "changes")
      result = await (await import("./replay-archive.ts")).archivedChanges(disk, job);
    else if (job.kind === "restore") await buildRestored(disk, job, { progress, note });
    else if (job.kind === "export") await buildExported(disk, job, progress);
    else buildDefragmented(disk, job, progress);
    answer({ kind: "built", result });
  } catch (cause) {
    const failure = describeFailure(cause, job.spelling);
    const isForUser = failure instanceof OfflineError || failure instanceof BackendError;
    if (isForUser) answer({ kind: "refused", message: failure.message });
    else answer({ kind: "broken", error: failure });
  }
}

await serve(workerData);
