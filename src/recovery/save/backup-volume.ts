// SPDX-License-Identifier: Apache-2.0

import { join } from "node:path";
import type { Logger } from "../../base/contracts/logger.ts";
import { type Cancel, settlesWithin, type Timers } from "../../base/contracts/timers.ts";
import { invariant } from "../../base/invariant.ts";
import { threadUrl } from "../../base/thread-url.ts";
import type { RecordedBackup, TimelineId } from "../../core/archive/index.ts";
import type { RecordedBranchPoint } from "../../member/index.ts";
import type { ArgumentsOf, ResultOf } from "../../platform/call-channel.ts";
import { WorkerProcess } from "../../platform/worker-process.ts";
import type { ArchiveRequest, ArchiveResponse } from "./archive-service.ts";
import type { BackupCalls, BackupJob, BackupParent } from "./backup-process.ts";
import { backupSpace } from "./backup-space.ts";
import type { BackupStatus } from "./backup-status.ts";
import type { BackupSource, BackupStore } from "./backup-store.ts";
import type { OwnLogParent } from "./own-log.ts";

const CALLER = "save/backup-volume.ts";
/** An operation without progress for the backup interval, within these limits, counts as failing. */
const STALL_MS_MIN = 10_000;
const STALL_MS_MAX = 60_000;
/** After this long without progress, the process is killed. A new one can use a remounted volume. */
const KILL_MS = 10 * 60_000;
/** How long a stop waits for an aborted operation to delete its unfinished file. */
const STOP_MS_MAX = 1000;
/** Without an archive, the process runs only around a backup. */
const IDLE_MS = 5000;

export interface BackupVolumeOptions extends OwnLogParent {
  readonly job: BackupJob;
  readonly storeBytes: () => number;
  readonly timeline: () => TimelineId | undefined;
  readonly status: BackupStatus;
  readonly timers: Timers;
  readonly logger: Logger;
}

/** The main thread's access to the backup directory: calls to the process that owns it, with deadlines. */
export class BackupVolume implements BackupStore {
  readonly #options: BackupVolumeOptions;
  readonly #worker: WorkerProcess<BackupCalls>;
  /** The running operations, each with the function that restarts its deadlines. */
  readonly #running = new Map<Promise<unknown>, () => void>();
  #source: BackupSource | undefined;
  #sharedWith: string | undefined;

  constructor(options: BackupVolumeOptions) {
    this.#options = options;
    const { job, logger } = options;
    const handlers: BackupParent = {
      log: (...line) => logger.log(...line),
      applied: options.applied,
      sharesVolumeWith: (path) => {
        this.#sharedWith = path;
      },
      nextChunk: () => {
        invariant(this.#source !== undefined, "chunks are requested during a save");
        handlers.progress();
        this.#sendState();
        return this.#source.next();
      },
      progress: () => {
        for (const restart of this.#running.values()) restart();
      },
    };
    this.#worker = new WorkerProcess(threadUrl("backup-process", import.meta.url), {
      name: "backup",
      data: job,
      handlers,
      ...(job.config.archiveIntervalMs === undefined && { idleMs: IDLE_MS }),
    });
  }

  /** Whether backups use space that the store or the WAL needs. Accesses only their volumes. */
  get usesReserve(): boolean {
    const { job, storeBytes } = this.#options;
    const path = this.#sharedWith;
    return path !== undefined && backupSpace(path, job.paths, storeBytes()).spareBytes < 0;
  }

  pathOf(name: string): string {
    return join(this.#options.job.config.directory, name);
  }

  scan(nowMs: number, isAlone: boolean) {
    return this.#call("scan", nowMs, isAlone);
  }

  continues(timeline: TimelineId, branchPoint: RecordedBranchPoint | undefined) {
    return this.#call("continues", timeline, branchPoint);
  }

  isAmbiguous(nowMs: number) {
    return this.#call("isAmbiguous", nowMs);
  }

  gaps() {
    return this.#call("gaps");
  }

  inspect() {
    return this.#call("inspect");
  }

  firstRequestTag(appliedIndex: number) {
    return this.#call("firstRequestTag", appliedIndex);
  }

  makeSpace(bytes: number) {
    return this.#call("makeSpace", bytes);
  }

  removeExpired() {
    return this.#call("removeExpired");
  }

  pendingUpload(otherMemberIds: readonly bigint[]) {
    return this.#call("pendingUpload", otherMemberIds);
  }

  markUploaded(backup: RecordedBackup) {
    return this.#call("markUploaded", backup);
  }

  markContradicted(revision: number) {
    return this.#call("markContradicted", revision);
  }

  async save(source: BackupSource, unixMs: number, signal: AbortSignal) {
    signal.throwIfAborted();
    const { sizeBytes, revision, snapshot } = source;
    const abort = (): void => void this.#worker.call("abortSaves").catch(() => {});
    signal.addEventListener("abort", abort);
    this.#source = source;
    try {
      return await this.#call("save", { sizeBytes, revision, snapshot }, unixMs);
    } finally {
      this.#source = undefined;
      signal.removeEventListener("abort", abort);
    }
  }

  archive(request: ArchiveRequest): Promise<ArchiveResponse> {
    return this.#call("archive", request);
  }

  /** Kills the process, after a short wait for running operations. These and later ones reject. */
  async stop(): Promise<void> {
    const { timers, status } = this.#options;
    const running = Promise.allSettled(this.#running.keys());
    if (status.stalledOperations === 0) await settlesWithin(timers, running, STOP_MS_MAX);
    this.#worker.stop();
  }

  #sendState(): void {
    const { storeBytes, timeline } = this.#options;
    // The operation that follows fails for the same cause.
    this.#worker.call("setState", storeBytes(), timeline()).catch(() => {});
  }

  /** A late operation is reported but not repeated: its result still counts when it arrives. */
  async #call<Name extends keyof BackupCalls>(
    name: Name,
    ...args: ArgumentsOf<BackupCalls[Name]>
  ): Promise<ResultOf<BackupCalls[Name]>> {
    this.#sendState();
    const result = this.#worker.call(name, ...args);
    let cancel = this.#startDeadlines(name);
    this.#running.set(result, () => {
      cancel();
      cancel = this.#startDeadlines(name);
    });
    try {
      return await result;
    } finally {
      cancel();
      this.#running.delete(result);
    }
  }

  #startDeadlines(operation: keyof BackupCalls): Cancel {
    const { job, status, timers, logger } = this.#options;
    const { directory, intervalMs } = job.config;
    const stallMs = Math.min(Math.max(intervalMs, STALL_MS_MIN), STALL_MS_MAX);
    let isStalled = false;
    let cancel = timers.after(stallMs, () => {
      isStalled = true;
      status.stalledOperations++;
      const text = "the backup directory does not respond; check its volume";
      logger.log("error", CALLER, text, { path: directory, operation, "waited-ms": stallMs });
      cancel = timers.after(KILL_MS - stallMs, () => {
        this.#worker.kill(`${directory} has not responded for ${KILL_MS} ms: check its volume`);
      });
    });
    return () => {
      cancel();
      if (isStalled) status.stalledOperations--;
    };
  }
}
