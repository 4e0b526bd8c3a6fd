// SPDX-License-Identifier: Apache-2.0
//
// The thread that builds a data directory or a snapshot file.

import type { Disk } from "../../base/contracts/disk.ts";
import { FILE_MODE } from "../../base/file-modes.ts";
import { BoltReader } from "../../core/bolt/index.ts";
import { copyDatabase, writeDatabase } from "../../core/etcd-db/index.ts";
import {
  type Outcome,
  outcomeOf,
  type Spelling,
} from "../../member/conversion/describe-failure.ts";
import type { ReportProgress } from "../../member/conversion/progress.ts";
import { CountedSource } from "../../member/conversion/progress.ts";
import { NodeDisk } from "../../platform/node-disk.ts";
import { serveParentThread } from "../../platform/worker-thread.ts";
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

interface DefragmentJob {
  /** The database. */
  readonly from: string;
  /** The copy to make. */
  readonly to: string;
}

/** Copies an etcd database row by row, durably, with pages of the same size. */
export function buildDefragmented(
  disk: Disk,
  { from, to }: DefragmentJob,
  report: ReportProgress,
): void {
  using source = disk.open(from, "read");
  const reader = new BoltReader(new CountedSource(source, 1, report));
  const target = disk.open(to, "create", FILE_MODE);
  try {
    const { pageBytes } = reader.meta;
    writeDatabase(target, (writer) => copyDatabase(reader, writer), { pageBytes });
  } finally {
    target.close();
  }
}
