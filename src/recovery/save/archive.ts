// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { type Cancel, settlesWithin, type Timers } from "../../base/contracts/timers.ts";
import { errorText } from "../../base/error-text.ts";
import { TimeMarks } from "../../core/archive/index.ts";
import type { ArchiveRequest, ArchiveResponse } from "./archive-service.ts";
import type { BackupStatus } from "./backup-status.ts";

const CALLER = "save/archive.ts";
/** The backup process checks at least this often whether the WAL is getting too far ahead. */
const CHECK_MS_MAX = 1000;
/** A process that is silent for the interval, and for this long, is reported as failing. */
const SLOW_MS_MIN = 10_000;
/** How long a stop waits for the last segment; the next start writes it otherwise. */
const STOP_MS_MAX = 5000;

export interface ArchiveOptions {
  readonly intervalMs: number;
  readonly send: (request: ArchiveRequest) => Promise<ArchiveResponse>;
  readonly appliedIndex: () => number;
  readonly revision: () => number;
  /** Undefined while the member is up to date; otherwise when it last was, or 0. */
  readonly behindSinceMs: () => number | undefined;
  /** Later entries wait, because their timeline is not known yet, or the WAL does not have them yet. */
  readonly lastIndexAllowed: () => number;
  /** Resolves when no check of the timeline is running. */
  readonly timelineChecked: () => Promise<void>;
  /** Called after each response of the backup process. */
  readonly responded: (hasNewSegments: boolean) => void;
  readonly otherMemberIds: () => readonly bigint[];
  readonly status: BackupStatus;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

/** The main thread's part of the archive: it notes when entries were applied, and never waits. */
export class ArchiveSchedule {
  readonly #options: ArchiveOptions;
  #marks = new TimeMarks();
  readonly #cancels: readonly Cancel[];
  #request: { readonly sinceMs: number; readonly done: Promise<void> } | undefined;
  #isDue = true;
  #isStopping = false;

  constructor(options: ArchiveOptions) {
    this.#options = options;
    const { timers, intervalMs } = options;
    this.#cancels = [
      timers.every(intervalMs, () => this.writeNow()),
      timers.every(CHECK_MS_MAX, () => this.#check()),
    ];
    this.onTurn();
  }

  /** Entries may have been applied. */
  onTurn(): void {
    const { appliedIndex, revision, behindSinceMs, status, clock } = this.#options;
    const index = appliedIndex();
    if (index <= this.#marks.lastIndex) return;
    // The first mark also stands for entries whose marks were lost with a process.
    const earliestMs = this.#marks.lastIndex === 0 ? 0 : behindSinceMs();
    const unixMs = Math.ceil(clock.unixMs());
    this.#marks.add({ index, revision: revision(), unixMs, earliestMs });
    status.archive.waitingSinceMs ??= unixMs;
  }

  /** A Raft snapshot has replaced the data. Only a backup can restore what it has brought. */
  onRestored(): void {
    const { status, appliedIndex, clock } = this.#options;
    const unixMs = status.lacksSnapshot ? status.snapshot.unixMs : clock.unixMs();
    status.snapshot = { index: appliedIndex(), unixMs };
    this.onTurn();
    this.#isDue = true;
  }

  writeNow(): void {
    this.#isDue = true;
    this.#check();
  }

  async stop(): Promise<void> {
    for (const cancel of this.#cancels) cancel();
    this.#isStopping = true;
    const finish = async (): Promise<void> => {
      await this.#options.timelineChecked();
      await this.#request?.done;
      this.#send("last");
      await this.#request?.done;
    };
    await settlesWithin(this.#options.timers, finish(), Math.max(STOP_MS_MAX - this.#silentMs, 0));
  }

  get #silentMs(): number {
    const nowMs = this.#options.clock.monotonicMs();
    return nowMs - (this.#request?.sinceMs ?? nowMs);
  }

  #check(): void {
    const { status, intervalMs } = this.#options;
    if (this.#isStopping) return;
    if (this.#request === undefined) {
      this.#send(this.#isDue ? "due" : "marks");
      this.#isDue = false;
    } else if (this.#silentMs > Math.max(intervalMs, SLOW_MS_MIN)) status.archive.isFailing = true;
  }

  #send(kind: ArchiveRequest["kind"]): void {
    const { status, clock, send, otherMemberIds, lastIndexAllowed, responded } = this.#options;
    const marks = this.#marks.take(lastIndexAllowed());
    const done = send({ kind, marks, otherMemberIds: otherMemberIds() })
      .then(({ newGaps, newSegments, waitingSinceMs = this.#marks.all[0]?.unixMs, ...rest }) => {
        status.archive = { ...rest, waitingSinceMs, gaps: status.archive.gaps + newGaps };
        responded(newSegments > 0);
      })
      .catch((error: unknown) => this.#lostProcess(error))
      .finally(() => {
        this.#request = undefined;
      });
    this.#request = { sinceMs: clock.monotonicMs(), done };
  }

  /** The next request starts another process, which resumes like a restarted member. */
  #lostProcess(error: unknown): void {
    const { status, logger } = this.#options;
    if (!status.archive.isFailing)
      logger.log("error", CALLER, "failed to write the archive", { error: errorText(error) });
    status.archive.isFailing = true;
    this.#marks = new TimeMarks();
    this.#isDue = true;
    this.onTurn();
  }
}
