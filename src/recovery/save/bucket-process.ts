// SPDX-License-Identifier: Apache-2.0
//
// The process that copies the backup directory to the bucket, or looks for backups in it before a bootstrap.

import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { errorCode } from "../../base/system-error.ts";
import type { Restorable, TimelineId } from "../../core/archive/index.ts";
import type { CallChannel } from "../../platform/call-channel.ts";
import { freezeNursery, setHeapGrowth } from "../../platform/memory.ts";
import { NodeDisk } from "../../platform/node-disk.ts";
import * as s3 from "../../platform/s3.ts";
import { systemClock as clock } from "../../platform/system-clock.ts";
import { systemTimers as timers } from "../../platform/system-timers.ts";
import { serveParentProcess } from "../../platform/worker-process.ts";
import { backupsAmong } from "../files/index.ts";
import type { BackupJob } from "./backup-process.ts";
import { BucketMirror } from "./bucket-mirror.ts";
import { BucketPosition } from "./bucket-position.ts";
import { OwnLog, type OwnLogParent } from "./own-log.ts";
import { type LoggingParent, parentLogger } from "./parent-logger.ts";

const HEAP_GROWTH_PERCENT = 30;

export interface BucketParent extends LoggingParent, OwnLogParent {
  forked(timeline: TimelineId): void;
  ambiguous(isAmbiguous: boolean): void;
  restorable(position: Restorable): void;
}

export type BucketCalls = Pick<BucketMirror, "continues" | "nextSegment" | "reconcile" | "upload">;

/** The calls of a process without a job, which changes neither the bucket nor the member's files. */
export interface ProbeCalls {
  hasBackups(url: string): Promise<boolean>;
}

async function hasBackups(url: string): Promise<boolean> {
  for await (const page of s3.listPages(url))
    if (backupsAmong(page.map(({ name }) => name)).length > 0) return true;
  return false;
}

function bucketCalls({ config, paths }: BackupJob, parent: CallChannel<BucketParent>): BucketCalls {
  // Listings produce much garbage, for which V8 would size the heap by the machine's memory.
  setHeapGrowth(HEAP_GROWTH_PERCENT);
  freezeNursery();
  const disk = new NodeDisk();
  const changed = (position: Restorable): void => parent.notify("restorable", position);
  const path = join(paths.member, "bucket-position");
  const mirror = new BucketMirror({
    config,
    s3,
    log: new OwnLog({
      disk,
      timers,
      walDirectory: paths.wal,
      applied: () => parent.call("applied"),
    }),
    position: new BucketPosition({ url: config.bucket, path, changed, disk }, clock.unixMs()),
    forked: (timeline) => parent.notify("forked", timeline),
    ambiguous: (isAmbiguous) => parent.notify("ambiguous", isAmbiguous),
    listNames: (directory) =>
      readdir(directory).catch((error: unknown) =>
        errorCode(error) === "ENOENT" ? [] : Promise.reject(error),
      ),
    disk,
    clock,
    logger: parentLogger(parent),
  });
  return {
    continues: mirror.continues.bind(mirror),
    nextSegment: mirror.nextSegment.bind(mirror),
    reconcile: mirror.reconcile.bind(mirror),
    upload: mirror.upload.bind(mirror),
  };
}

serveParentProcess((job: BackupJob | undefined, parent: CallChannel<BucketParent>) =>
  job === undefined ? ({ hasBackups } satisfies ProbeCalls) : bucketCalls(job, parent),
);
