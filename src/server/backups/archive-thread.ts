// SPDX-License-Identifier: Apache-2.0
//
// The thread that writes, uploads and deletes segments, so that a slow volume blocks only itself.

import { on } from "node:events";
import { parentPort, workerData } from "node:worker_threads";
import type { LogFields, Logger, LogLevel } from "../../base/contracts/logger.ts";
import { errorText } from "../../base/error-text.ts";
import { invariant } from "../../base/invariant.ts";
import type { TimeMark } from "../../core/archive/index.ts";
import type { DataPaths, Identity } from "../../member/index.ts";
import { encrypted } from "../../platform/age.ts";
import { NodeDisk } from "../../platform/node-disk.ts";
import { createSha256 } from "../../platform/sha256.ts";
import { runInShell } from "../../platform/shell.ts";
import { systemClock } from "../../platform/system-clock.ts";
import type { BackupConfig } from "../config/index.ts";
import { ArchiveWriter } from "./archive-writer.ts";
import { backupSpace } from "./backup-space.ts";
import { Uploads } from "./uploads.ts";

const CALLER = "backups/archive-thread.ts";

export interface ArchiveJob {
  readonly config: BackupConfig;
  readonly intervalMs: number;
  readonly identity: Identity;
  readonly paths: DataPaths;
}

/** One is in flight at a time. */
export interface ArchiveRequest {
  readonly marks: readonly TimeMark[];
  /** `last`: the member stops. */
  readonly kind: "marks" | "due" | "last";
  readonly storeBytes: number;
  readonly memberIds: readonly bigint[];
}

export interface ArchiveResponse {
  readonly chainStart: number;
  readonly newGaps: number;
  readonly isFailing: boolean;
  readonly waitingSinceMs: number | undefined;
  readonly logs: readonly [level: LogLevel, caller: string, message: string, fields: LogFields][];
}

const { config, intervalMs, identity, paths } = workerData as ArchiveJob;
const logs: ArchiveResponse["logs"][number][] = [];
const logger: Logger = {
  enabled: () => true,
  log: (level, caller, message, fields = {}) => logs.push([level, caller, message, fields]),
};
let member: Pick<ArchiveRequest, "storeBytes" | "memberIds"> = { storeBytes: 0, memberIds: [] };
let isFailing = false;

const writer = new ArchiveWriter({
  config,
  identity,
  logger,
  walDirectory: paths.wal,
  spareBytes: () =>
    backupSpace(config.directory, paths, member.storeBytes).spareBytes - member.storeBytes,
  encrypt: (bytes) => encrypted([bytes], config.recipients),
  digest: createSha256,
  disk: new NodeDisk(),
});
const uploadStatus = { isUploadFailing: false, failures: 0 };
const uploads = new Uploads({
  pending: () =>
    writer.pendingUpload((id) => id === identity.memberId || !member.memberIds.includes(id)),
  run: (path, signal) => runInShell(config.command, { BACKUP: path }, signal),
  status: uploadStatus,
  clock: systemClock,
  intervalMs,
  logger,
});

/** Logs the first of a run of failures. */
function failed(error: unknown): void {
  if (!isFailing)
    logger.log("error", CALLER, "failed to write the archive", { error: errorText(error) });
  isFailing = true;
}

async function write(kind: ArchiveRequest["kind"]): Promise<void> {
  try {
    if (kind === "marks" && (isFailing || !writer.isUrgent)) return;
    // Deleting frees space for the write, but must not prevent it.
    try {
      writer.prune();
    } finally {
      await writer.write();
    }
    if (isFailing) logger.log("info", CALLER, "the archive is written again");
    isFailing = false;
  } catch (error) {
    failed(error);
  }
  uploads.added();
}

async function serve({ marks, kind, ...rest }: ArchiveRequest): Promise<ArchiveResponse> {
  member = rest;
  for (const mark of marks) writer.mark(mark);
  const { gaps } = writer;
  await write(kind);
  if (kind === "last") await uploads.stop();
  else if (config.command !== "") uploads.check().catch(failed);
  return {
    chainStart: writer.chainStart,
    newGaps: writer.gaps - gaps,
    isFailing: isFailing || uploadStatus.isUploadFailing,
    waitingSinceMs: writer.waitingSinceMs,
    logs: logs.splice(0),
  };
}

const port = parentPort;
invariant(port !== null, "the archive is written by a worker thread");
for await (const [request] of on(port, "message")) port.postMessage(await serve(request));
