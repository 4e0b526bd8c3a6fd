// SPDX-License-Identifier: Apache-2.0
//
// The process that owns the backup directory: backups and archive.

import { invariant } from "../../base/invariant.ts";
import type { TimelineId } from "../../core/archive/index.ts";
import type { DataPaths, Identity } from "../../member/index.ts";
import type { CallChannel } from "../../platform/call-channel.ts";
import { NodeDisk } from "../../platform/node-disk.ts";
import { createSha256 } from "../../platform/sha256.ts";
import { systemTimers } from "../../platform/system-timers.ts";
import { serveParentProcess } from "../../platform/worker-process.ts";
import type { BackupConfig } from "../files/index.ts";
import { type ArchiveRequest, ArchiveService } from "./archive-service.ts";
import { BackupDirectory } from "./backup-directory.ts";
import { backupSpace } from "./backup-space.ts";
import type { BackupChunk, BackupSource } from "./backup-store.ts";
import { OwnLog, type OwnLogParent } from "./own-log.ts";
import { type LoggingParent, parentLogger } from "./parent-logger.ts";
import { Retention } from "./retention.ts";
import { SegmentSizes } from "./segment-sizes.ts";

export interface BackupJob {
  readonly config: BackupConfig;
  readonly identity: Identity;
  readonly paths: DataPaths;
}

export interface BackupParent extends LoggingParent, OwnLogParent {
  /** The member's directory that is on the same volume as the backups, if any. */
  sharesVolumeWith(path: string | undefined): void;
  /** Of the backup that is being saved. */
  nextChunk(): Promise<BackupChunk>;
  progress(): void;
}

export type BackupCalls = ReturnType<typeof backupCalls>;

function backupCalls({ config, identity, paths }: BackupJob, parent: CallChannel<BackupParent>) {
  const logger = parentLogger(parent);
  let storeBytes = 0;
  let knownTimeline: TimelineId | undefined;
  const spareBytes = (): number => {
    const space = backupSpace(config.directory, paths, storeBytes);
    parent.notify("sharesVolumeWith", space.sharedWith);
    return space.spareBytes;
  };
  const disk = new NodeDisk();
  const timeline = (): TimelineId => {
    invariant(knownTimeline !== undefined, "files are written and deleted under a known timeline");
    return knownTimeline;
  };
  const base = { config, identity, timeline, spareBytes, logger, digest: createSha256, disk };
  const retention = new Retention({ ...base, storeBytes: () => storeBytes });
  const common = { ...base, retention, segmentSizes: new SegmentSizes() };
  const progress = (): void => parent.notify("progress");
  const timers = systemTimers;
  const log = new OwnLog({
    disk,
    timers,
    walDirectory: paths.wal,
    applied: () => parent.call("applied"),
  });
  const store = new BackupDirectory({ ...common, log, progress, timers });
  const archive = new ArchiveService({ ...common, walDirectory: paths.wal });
  const stopping = new AbortController();
  return {
    setState: (bytes: number, id: TimelineId | undefined): void => {
      [storeBytes, knownTimeline] = [bytes, id];
    },
    continues: store.continues.bind(store),
    isAmbiguous: store.isAmbiguous.bind(store),
    gaps: store.gaps.bind(store),
    inspect: store.inspect.bind(store),
    firstRequestTag: log.firstRequestTag.bind(log),
    scan: store.scan.bind(store),
    makeSpace: store.makeSpace.bind(store),
    removeExpired: store.removeExpired.bind(store),
    pendingUpload: store.pendingUpload.bind(store),
    markContradicted: store.markContradicted.bind(store),
    markUploaded: store.markUploaded.bind(store),
    save: (about: Omit<BackupSource, "next" | "close">, unixMs: number) => {
      const source = { ...about, next: () => parent.call("nextChunk"), close: () => {} };
      return store.save(source, unixMs, stopping.signal);
    },
    /** The member stops. */
    abortSaves: (): void => stopping.abort(),
    archive: (request: ArchiveRequest) => archive.serve(request),
  };
}

serveParentProcess(backupCalls);
