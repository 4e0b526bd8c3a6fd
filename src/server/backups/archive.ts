// SPDX-License-Identifier: Apache-2.0

import { Worker } from "node:worker_threads";
import type { Clock } from "../../base/contracts/clock.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import type { Cancel, Timers } from "../../base/contracts/timers.ts";
import { errorText } from "../../base/error-text.ts";
import { threadUrl } from "../../base/thread-url.ts";
import { Marks } from "../../core/archive/index.ts";
import type { ArchiveJob, ArchiveRequest, ArchiveResponse } from "./archive-thread.ts";
import type { BackupStatus } from "./backup-status.ts";

const CALLER = "backups/archive.ts";
/** The thread checks at least this often whether the WAL is getting too far ahead. */
const CHECK_MS_MAX = 1000;
/** A thread that is silent for the interval, and for this long, is reported as failing. */
const SLOW_MS_MIN = 10_000;
/** How long a stop waits for the last segment; the next start writes it otherwise. */
const STOP_MS_MAX = 5000;

export interface ArchiveOptions {
  readonly job: ArchiveJob;
  readonly appliedIndex: () => number;
  readonly revision: () => number;
  readonly storeBytes: () => number;
  readonly memberIds: () => readonly bigint[];
  readonly status: BackupStatus;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

/** The main thread's part of the archive: it notes when entries were applied, and never waits. */
export class Archive {
  readonly #options: ArchiveOptions;
  readonly #marks = new Marks();
  readonly #cancels: readonly Cancel[];
  #worker: Worker | undefined;
  #request: { readonly sinceMs: number; readonly done: PromiseWithResolvers<void> } | undefined;
  #isDue = true;

  constructor(options: ArchiveOptions) {
    this.#options = options;
    const { timers, job } = options;
    const due = (): void => {
      this.#isDue = true;
      this.#check();
    };
    this.#cancels = [
      timers.every(job.intervalMs, due),
      timers.every(CHECK_MS_MAX, () => this.#check()),
    ];
    this.onTurn();
  }

  /** Entries may have been applied. */
  onTurn(): void {
    const { appliedIndex, revision, clock } = this.#options;
    const index = appliedIndex();
    if (index <= this.#marks.lastIndex) return;
    this.#marks.add({ index, revision: revision(), unixMs: Math.ceil(clock.unixMs()) });
  }

  async stop(): Promise<void> {
    for (const cancel of this.#cancels) cancel();
    const timeout = Promise.withResolvers<void>();
    const cancel = this.#options.timers.after(STOP_MS_MAX, timeout.resolve);
    const finish = async (): Promise<void> => {
      await this.#request?.done.promise;
      this.#send("last");
      await this.#request?.done.promise;
    };
    await Promise.race([finish(), timeout.promise]);
    cancel();
    void this.#worker?.terminate();
  }

  #check(): void {
    const { status, clock, job } = this.#options;
    if (this.#request === undefined) {
      this.#send(this.#isDue ? "due" : "marks");
      this.#isDue = false;
      return;
    }
    const silentMs = clock.monotonicMs() - this.#request.sinceMs;
    if (silentMs > Math.max(job.intervalMs, SLOW_MS_MIN)) status.archive.isFailing = true;
  }

  #send(kind: ArchiveRequest["kind"]): void {
    const { status, clock, storeBytes, memberIds } = this.#options;
    const marks = this.#marks.take(Number.POSITIVE_INFINITY);
    status.archive.waitingSinceMs ??= marks[0]?.unixMs;
    this.#request = { sinceMs: clock.monotonicMs(), done: Promise.withResolvers() };
    this.#worker ??= this.#startWorker();
    const request = { kind, marks, storeBytes: storeBytes(), memberIds: memberIds() };
    this.#worker.postMessage(request satisfies ArchiveRequest);
  }

  #startWorker(): Worker {
    const { job, status, logger } = this.#options;
    const url = threadUrl("archive-thread", import.meta.url);
    const worker = new Worker(url, { workerData: job, name: "archive" });
    worker.on("message", ({ logs, newGaps, ...rest }: ArchiveResponse) => {
      for (const line of logs) logger.log(...line);
      status.archive = { ...rest, gaps: status.archive.gaps + newGaps };
      this.#responded();
    });
    // The next check starts another thread, which resumes like a restarted member.
    worker.on("error", (error) => {
      logger.log("error", CALLER, "failed to write the archive", { error: errorText(error) });
      status.archive.isFailing = true;
      this.#worker = undefined;
      this.#responded();
    });
    worker.unref();
    return worker;
  }

  #responded(): void {
    this.#request?.done.resolve();
    this.#request = undefined;
  }
}
