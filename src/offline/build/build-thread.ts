// SPDX-License-Identifier: Apache-2.0
//
// The thread that builds a data directory or a snapshot file.

import {
  type Outcome,
  outcomeOf,
  type Spelling,
} from "../../member/conversion/describe-failure.ts";
import type { ReportProgress } from "../../member/conversion/progress.ts";
import { NodeDisk } from "../../platform/node-disk.ts";
import { serveParentThread } from "../../platform/worker-thread.ts";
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

const disk = new NodeDisk();
const progress: ReportProgress = (...given) => parent.notify("report", ...given);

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

const calls = { build };
export type BuildCalls = typeof calls;

const parent = serveParentThread<BuildParent>(calls);
