// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { settlesWithin, type Timers } from "../../base/contracts/timers.ts";
import { threadUrl } from "../../base/thread-url.ts";
import type { BucketLag, TimelineId } from "../../core/archive/index.ts";
import type { RecordedBranchPoint } from "../../member/index.ts";
import { WorkerProcess } from "../../platform/worker-process.ts";
import type { BackupJob } from "./backup-process.ts";
import type { BackupStatus } from "./backup-status.ts";
import type { BucketCalls, BucketParent } from "./bucket-process.ts";
import type { MemberTimeline } from "./member-timeline.ts";
import type { OwnLogParent } from "./own-log.ts";
import { Uploads } from "./uploads.ts";

/** Short, since writes are not safe from the loss of all hosts until the bucket has caught up. */
const RETRY_MS_MAX = 15_000;
/** Each request has its own limit. This one ends a process that waits for a hung backup volume. */
const CALL_MS_MAX = 6 * 3_600_000;
/** How long a stop waits for the upload of the last segment. */
const STOP_MS_MAX = 5000;
/** From this lag on, a member looks whether other members have uploaded a backup. */
const COMPARE_LAG_MS_MIN = 10_000;
/** A member that saves no backups lists the bucket after this many intervals, to see other timelines. */
const COMPARE_INTERVALS_MAX = 2;
/** Without an archive, the process runs only around a backup. */
const IDLE_MS = 5000;

export interface BucketUploadsOptions extends OwnLogParent {
  readonly job: BackupJob;
  readonly lag: BucketLag;
  /** Starts the bucket process; a simulation runs its code directly. */
  readonly start?: (parent: BucketParent) => Pick<WorkerProcess<BucketCalls>, "call" | "stop">;
  readonly timeline: () => Pick<MemberTimeline, "checked" | "checkBucket" | "leave">;
  readonly branchPoint: () => RecordedBranchPoint | undefined;
  readonly otherMemberIds: () => readonly bigint[];
  readonly status: BackupStatus;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

/** The main thread's part of `--backup-to`: it tells the bucket process when to upload, and never waits. */
export class BucketUploads {
  readonly #backups: Uploads;
  readonly #segments: Uploads;
  readonly #options: BucketUploadsOptions;
  readonly #worker: Pick<WorkerProcess<BucketCalls>, "call" | "stop">;
  #compareAtMs = 0;
  #comparedMs = 0;

  constructor(options: BucketUploadsOptions) {
    this.#options = options;
    const { job, status, lag, applied, timeline, logger } = options;
    const { config } = job;
    const handlers: BucketParent = {
      log: (...line) => logger.log(...line),
      applied,
      forked: (id) => timeline().leave(id),
      ambiguous: (isAmbiguous) => {
        status.isAmbiguous.bucket = isAmbiguous;
      },
      restorable: (position) => lag.restorable(position),
    };
    this.#worker =
      options.start?.(handlers) ??
      new WorkerProcess<BucketCalls>(threadUrl("bucket-process", import.meta.url), {
        name: "bucket",
        data: job,
        handlers,
        callMs: CALL_MS_MAX,
        ...(config.archiveIntervalMs === undefined && { idleMs: IDLE_MS }),
      });
    const { backups, segments } = status.bucket;
    this.#backups = this.#uploads("reconcile", backups, config.intervalMs);
    this.#segments = this.#uploads("nextSegment", segments, config.archiveIntervalMs ?? 0);
  }

  /** For the schedule of backups. */
  get backups(): Pick<Uploads, "added" | "check" | "stop"> {
    const uploads = this.#backups;
    const { job, lag, clock } = this.#options;
    const { intervalMs, archiveIntervalMs = intervalMs } = job.config;
    const added = (): void => {
      this.#comparedMs = clock.monotonicMs();
      uploads.added();
    };
    const check = (): Promise<void> => {
      const nowMs = clock.monotonicMs();
      const isLate = lag.ms > archiveIntervalMs + COMPARE_LAG_MS_MIN;
      if (isLate && nowMs >= this.#compareAtMs) {
        this.#compareAtMs = nowMs + Math.min(lag.ms, intervalMs / 2);
        added();
      } else if (nowMs - this.#comparedMs >= COMPARE_INTERVALS_MAX * intervalMs) added();
      return uploads.check();
    };
    return { added, check, stop: () => uploads.stop() };
  }

  continues(timeline: TimelineId): Promise<boolean | undefined> {
    return this.#worker.call("continues", timeline);
  }

  /** To be called often, so that failures are retried and late uploads reported. */
  checkSegments(hasNew: boolean): void {
    this.#checkSegments(hasNew).catch(() => {});
  }

  /** A failed upload is logged and retried, so this does not reject. */
  async #checkSegments(hasNew: boolean): Promise<void> {
    if (hasNew) this.#segments.added();
    if (this.#options.timeline().checked !== undefined) await this.#segments.check();
  }

  /** What is not uploaded by then follows after the next start. */
  async stop(): Promise<void> {
    const { job, status, timers } = this.#options;
    if (job.config.archiveIntervalMs !== undefined && !status.bucket.segments.isUploadFailing)
      await settlesWithin(timers, this.#checkSegments(true), STOP_MS_MAX);
    const stopped = [this.#backups.stop(), this.#segments.stop()];
    this.#worker.stop();
    await Promise.all(stopped);
  }

  #uploads(
    next: "reconcile" | "nextSegment",
    status: BackupStatus["bucket"]["backups"],
    intervalMs: number,
  ) {
    const { timeline, branchPoint, otherMemberIds, clock, logger } = this.#options;
    return new Uploads({
      pending: async () => {
        await timeline().checkBucket();
        const { checked } = timeline();
        if (checked === undefined) return undefined;
        const file = await this.#worker.call(next, {
          timeline: checked,
          branchPoint: branchPoint(),
          otherMemberIds: otherMemberIds(),
        });
        return file && { ...file, done: () => {} };
      },
      run: ({ path, name, record }) => this.#worker.call("upload", { path, name, record }),
      failureText: "upload to the bucket failed; will retry",
      retryMsMax: RETRY_MS_MAX,
      status,
      intervalMs,
      clock,
      logger,
    });
  }
}
