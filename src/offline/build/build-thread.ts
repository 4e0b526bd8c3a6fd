// SPDX-License-Identifier: Apache-2.0
//
// The thread that builds a directory. Its work blocks on the disk, so the main thread stays free
// for signals and the progress.

import { BackendError, CorruptionError } from "../../core/backend/index.ts";
import { NodeDisk } from "../../platform/node-disk.ts";
import { serveParentThread } from "../../platform/worker-thread.ts";
import { describeFailure, type Spelling } from "../describe-failure.ts";
import { OfflineError } from "../errors.ts";
import { buildDefragmented, type DefragmentJob } from "./defragment-build.ts";
import { buildExported, type ExportJob } from "./export-build.ts";
import type { ChangesJob } from "./replay-archive.ts";
import { buildRestored, type RestoreJob, type RestoreNote } from "./restore-build.ts";
import type { SnapshotJob } from "./snapshot-build.ts";

export type BuildJob = { readonly spelling: Spelling } & (
  | ({ readonly kind: "restore" } & RestoreJob)
  | ({ readonly kind: "snapshot" } & SnapshotJob)
  | ({ readonly kind: "export" } & ExportJob)
  | ({ readonly kind: "defragment" } & DefragmentJob)
  | ({ readonly kind: "changes" } & ChangesJob)
);

export interface BuildParent {
  report(done: number, total: number): void;
  note(note: RestoreNote): void;
}

type BuildOutcome =
  | { readonly kind: "built"; readonly result: unknown }
  /** With a message for the user. */
  | { readonly kind: "rejected"; readonly message: string };

async function build(job: BuildJob): Promise<BuildOutcome> {
  const progress = (done: number, total: number): void => parent.notify("report", done, total);
  const note = (about: RestoreNote): void => parent.notify("note", about);
  const disk = new NodeDisk();
  try {
    let result: unknown;
    if (job.kind === "changes")
      result = await (await import("./replay-archive.ts")).archivedChanges(disk, job);
    else if (job.kind === "restore") await buildRestored(disk, job, { progress, note });
    else if (job.kind === "snapshot")
      await (await import("./snapshot-build.ts")).buildSnapshot(disk, job, note);
    else if (job.kind === "export") await buildExported(disk, job, progress);
    else buildDefragmented(disk, job, progress);
    return { kind: "built", result };
  } catch (cause) {
    const failure = describeFailure(cause, job.spelling);
    const isForUser =
      failure instanceof OfflineError ||
      failure instanceof BackendError ||
      failure instanceof CorruptionError;
    if (isForUser) return { kind: "rejected", message: failure.message };
    throw failure;
  }
}

const calls = { build };
export type BuildCalls = typeof calls;

const parent = serveParentThread<BuildParent>(calls);
