// SPDX-License-Identifier: Apache-2.0
//
// The thread that builds a directory, or reads an archive. Its work blocks on the disk, so the main thread stays free
// for signals and the progress.

import { OperatingError } from "../../base/operating-error.ts";
import { BackendError, CorruptionError } from "../../core/backend/index.ts";
import { NodeDisk } from "../../platform/node-disk.ts";
import { serveParentThread } from "../../platform/worker-thread.ts";
import type { ArchiveCursor } from "../../recovery/read/archive-cursor.ts";
import type { ReportProgress } from "../../store-conversion/progress.ts";
import { describeFailure, type Spelling } from "../describe-failure.ts";
import { buildDefragmented, type DefragmentJob } from "./defragment-build.ts";
import { buildExported, type ExportJob } from "./export-build.ts";
import { buildRestored, type RestoreJob, type RestoreNote } from "./restore-build.ts";
import type { SnapshotJob } from "./snapshot-build.ts";

export type BuildJob = { readonly spelling: Spelling } & (
  | ({ readonly kind: "restore" } & RestoreJob)
  | ({ readonly kind: "snapshot" } & SnapshotJob)
  | ({ readonly kind: "export" } & ExportJob)
  | ({ readonly kind: "defragment" } & DefragmentJob)
);

export interface BuildParent {
  report: ReportProgress;
  note(note: RestoreNote): void;
}

export type Outcome<T> =
  | { readonly kind: "done"; readonly result: T }
  /** With a message for the user. */
  | { readonly kind: "rejected"; readonly message: string };

const disk = new NodeDisk();
const progress: ReportProgress = (...given) => parent.notify("report", ...given);
let cursor: ArchiveCursor | undefined;

function build(job: BuildJob): Promise<Outcome<void>> {
  const note = (about: RestoreNote): void => parent.notify("note", about);
  return outcomeOf(job.spelling, async () => {
    if (job.kind === "restore") await buildRestored(disk, job, { progress, note });
    else if (job.kind === "snapshot")
      await (await import("./snapshot-build.ts")).buildSnapshot(disk, job, { progress, note });
    else if (job.kind === "export") await buildExported(disk, job, progress);
    else buildDefragmented(disk, job, progress);
  });
}

/** Calls a method of this thread's `ArchiveCursor`. */
function archive(method: keyof ArchiveCursor, args: unknown[]): Promise<Outcome<unknown>> {
  return outcomeOf([], async () => {
    cursor ??= new (await import("../../recovery/read/archive-cursor.ts")).ArchiveCursor(
      disk,
      progress,
    );
    return Reflect.apply(cursor[method], cursor, args);
  });
}

async function outcomeOf<T>(spelling: Spelling, work: () => Promise<T>): Promise<Outcome<T>> {
  try {
    return { kind: "done", result: await work() };
  } catch (cause) {
    const failure = describeFailure(cause, spelling);
    const isForUser =
      failure instanceof OperatingError ||
      failure instanceof BackendError ||
      failure instanceof CorruptionError;
    if (isForUser) return { kind: "rejected", message: failure.message };
    throw failure;
  }
}

const calls = { build, archive };
export type BuildCalls = typeof calls;

const parent = serveParentThread<BuildParent>(calls);
