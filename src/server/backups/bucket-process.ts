// SPDX-License-Identifier: Apache-2.0
//
// The process that copies the backup directory to the bucket.

import { NodeDisk } from "../../platform/node-disk.ts";
import * as s3 from "../../platform/s3.ts";
import { systemClock } from "../../platform/system-clock.ts";
import { serveParentProcess } from "../../platform/worker-process.ts";
import type { BackupConfig } from "../config/index.ts";
import { BucketMirror } from "./bucket-mirror.ts";
import { type LoggingParent, parentLogger } from "./parent-logger.ts";

export type BucketCalls = Pick<BucketMirror, "logEnds" | "nextSegment" | "nextBackup" | "upload">;

serveParentProcess<BackupConfig, LoggingParent>((config, parent): BucketCalls => {
  const logger = parentLogger(parent);
  const mirror = new BucketMirror({ config, s3, disk: new NodeDisk(), clock: systemClock, logger });
  return {
    logEnds: mirror.logEnds.bind(mirror),
    nextSegment: mirror.nextSegment.bind(mirror),
    nextBackup: mirror.nextBackup.bind(mirror),
    upload: mirror.upload.bind(mirror),
  };
});
