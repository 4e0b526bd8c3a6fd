// SPDX-License-Identifier: Apache-2.0
//
// The process that owns the backup directory: backups and archive.

import type { LogFields, Logger, LogLevel } from "../../base/contracts/logger.ts";
import type { DataPaths, Identity } from "../../member/index.ts";
import type { CallChannel } from "../../platform/call-channel.ts";
import { NodeDisk } from "../../platform/node-disk.ts";
import { createSha256 } from "../../platform/sha256.ts";
import { systemTimers } from "../../platform/system-timers.ts";
import { serveParentProcess } from "../../platform/worker-process.ts";
import type { BackupConfig } from "../config/index.ts";
import { type ArchiveRequest, ArchiveService } from "./archive-service.ts";
import { BackupDirectory } from "./backup-directory.ts";
import { backupSpace } from "./backup-space.ts";
import type { BackupChunk, BackupSource, BackupStore } from "./backup-store.ts";

export interface BackupJob {
  readonly config: BackupConfig;
  readonly identity: Identity;
  readonly paths: DataPaths;
}

export interface BackupParent {
  log(level: LogLevel, caller: string, message: string, fields: LogFields | undefined): void;
  /** The member's directory that is on the same volume as the backups, if any. */
  sharesVolumeWith(path: string | undefined): void;
  /** Of the backup that is being saved. */
  nextChunk(): Promise<BackupChunk>;
  progress(): void;
}

export type BackupCalls = ReturnType<typeof backupCalls>;

function backupCalls({ config, identity, paths }: BackupJob, parent: CallChannel<BackupParent>) {
  const logger: Logger = {
    enabled: () => true,
    log: (level, caller, message, fields) => parent.notify("log", level, caller, message, fields),
  };
  let storeBytes = 0;
  const spareBytes = (): number => {
    const space = backupSpace(config.directory, paths, storeBytes);
    parent.notify("sharesVolumeWith", space.sharedWith);
    return space.spareBytes;
  };
  const common = { config, identity, logger, digest: createSha256, disk: new NodeDisk() };
  const progress = (): void => parent.notify("progress");
  const store: BackupStore = new BackupDirectory({
    ...common,
    spareBytes,
    progress,
    timers: systemTimers,
  });
  const archive = new ArchiveService({
    ...common,
    walDirectory: paths.wal,
    spareBytes: () => spareBytes() - storeBytes,
  });
  const stopping = new AbortController();
  return {
    setStoreBytes: (bytes: number): void => {
      storeBytes = bytes;
    },
    scan: store.scan.bind(store),
    reconcile: store.reconcile.bind(store),
    makeSpace: store.makeSpace.bind(store),
    removeExpired: store.removeExpired.bind(store),
    pendingUpload: store.pendingUpload.bind(store),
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
