// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import type { Disk } from "../../base/contracts/disk.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import type { Random } from "../../base/contracts/random.ts";
import type { Cancel, Timers } from "../../base/contracts/timers.ts";
import { LATE_MS } from "../../core/archive/index.ts";
import { RestorableTime, snapshotPauseMs } from "../../core/observer/index.ts";
import type { DataPaths } from "../../member/index.ts";
import type { BackupConfig } from "../files/index.ts";
import { BackupJobs, BackupStatus, TimelineFile } from "../save/index.ts";
import { ChangeLog } from "./change-log.ts";
import { OtherHistory, type Source } from "./connect.ts";
import { DigestNotes } from "./digest-notes.ts";
import { Feed, type FeedState, type Read } from "./feed.ts";
import { CALM_MS, HEALTHY_LAG_MS, SYNC_MS, WITNESS_SAVE_MS } from "./limits.ts";
import { Snapshots } from "./snapshots.ts";
import { WitnessFile } from "./witness-file.ts";

const CALLER = "record/recording.ts";

export interface RecordingOptions {
  readonly config: BackupConfig;
  readonly paths: DataPaths;
  readonly disk: Disk;
  readonly random: Random;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

/** The file that names the timeline of a change log. */
export function timelineFile({ disk, paths }: RecordingOptions, clusterId: bigint): TimelineFile {
  // A term above 1 says that the log has begun, so that the file is only read.
  const log = { clusterId, term: 2, index: 0, revision: 0, unixMs: 0, forcedTag: undefined };
  return new TimelineFile(disk, paths, log);
}

/** One change log with its backups. They are also archived and uploaded while no member responds. */
export class Recording {
  readonly log: ChangeLog;
  readonly status = new BackupStatus();
  /** The last read whose revision the log has. */
  reached: Read | undefined;
  /** Set once a snapshot has shown that the cluster does not continue this log. */
  otherHistory: OtherHistory | undefined;
  readonly #options: RecordingOptions;
  readonly #witnesses: WitnessFile;
  readonly #snapshots: Snapshots;
  readonly #jobs: BackupJobs;
  readonly #notes = new DigestNotes();
  readonly #restorable = new RestorableTime();
  readonly #state: FeedState = {
    compacted: 1,
    stalledWatches: 0,
    skipReason: undefined,
    avoided: 0,
  };
  readonly #cancels: readonly Cancel[];
  #following: { readonly source: Source; readonly feed: Feed } | undefined;
  /** Gaps that follow each other, as under a write rate that the watch cannot keep up with. */
  #gaps = { snapshots: 0, lastMs: Number.NEGATIVE_INFINITY, pausedUntilMs: 0 };

  /** Opens the change log, which must exist. */
  constructor(options: RecordingOptions, isNew = false) {
    const { config, paths, clock, timers } = options;
    const log = new ChangeLog({
      ...options,
      directory: paths.wal,
      isSealing: config.recipients.length > 0,
    });
    const isVerified = (): boolean => this.#following?.feed.isVerified === true;
    this.log = log;
    this.#options = options;
    this.#witnesses = new WitnessFile(options.disk, paths.wal, isNew);
    this.#snapshots = new Snapshots({
      ...options,
      ...config,
      directory: paths.member,
      log,
      witnesses: this.#witnesses,
      isVerified,
    });
    this.#jobs = new BackupJobs({
      ...options,
      job: { config, identity: log.identity, paths },
      file: timelineFile(options, log.identity.clusterId),
      status: this.status,
      commitAtStart: log.index,
      applied: async () => {
        const position = { index: log.index, revision: log.revision };
        await log.sync();
        return position;
      },
      appliedIndex: () => log.index,
      storedIndex: () => log.durableIndex,
      durableIndexMax: () => log.durableIndex,
      revision: () => log.revision,
      termMin: () => log.term,
      behindSinceMs: () => (this.lagMs > LATE_MS ? (this.reached?.unixMs ?? 0) : undefined),
      isCurrent: async () => isVerified() && this.lagMs < HEALTHY_LAG_MS,
      // Without a leader, no backup is due.
      leader: () => BigInt(clock.monotonicMs() >= this.#gaps.pausedUntilMs),
      storeBytes: () => this.#snapshots.reservedBytes,
      open: () => this.#openSnapshot(),
      ofPeers: async () => [],
      others: async () => [],
      otherMemberIds: () => [],
    });
    this.#jobs.startArchive();
    this.#jobs.startSchedule();
    // A WAL that has failed also fails the next feed.
    const failed = (error: unknown): void => this.#following?.feed.end(error);
    const repeat = (ms: number, work: () => unknown): Cancel =>
      timers.every(ms, () => void Promise.resolve().then(work).catch(failed));
    this.#cancels = [
      repeat(SYNC_MS, async () => {
        await log.sync();
        // A sync may add a marker, which no write follows in an idle cluster.
        this.#jobs.onTurn();
        this.#forgetArchived();
      }),
      repeat(WITNESS_SAVE_MS, () => this.#witnesses.save()),
    ];
  }

  /** How long ago the log last had all acknowledged writes; infinite before it is known. */
  get lagMs(): number {
    return this.#options.clock.monotonicMs() - (this.reached?.monotonicMs ?? -Infinity);
  }

  /** The Unix time up to which the backup directory has all writes; 0 until that is known. */
  get restorableMs(): number {
    const { archive, backupIndex } = this.status;
    return this.#restorable.update({ ...archive, backupIndex });
  }

  /** Records from this member until that fails or the signal is aborted; returns the cause. */
  async follow(source: Source, signal: AbortSignal, onCurrent: () => void): Promise<Error> {
    let isCurrent = false;
    const feed = new Feed({
      ...this.#options,
      source,
      log: this.log,
      witnesses: this.#witnesses,
      state: this.#state,
      notes: this.#notes,
      added: () => this.#jobs.onTurn(),
      skipped: (after, reason) => this.#skipped(after, reason),
      reached: (read) => {
        this.reached = read;
        this.#restorable.add({ unixMs: read.unixMs, index: this.log.index });
        // Reading the time drops the reads that the archive has passed.
        void this.restorableMs;
        if (isCurrent) return;
        isCurrent = true;
        onCurrent();
        this.#jobs.checkSchedule();
      },
    });
    const stop = (): void => feed.end(signal.reason);
    this.#following = { source, feed };
    this.#snapshots.dbSize = source.dbSize;
    signal.addEventListener("abort", stop);
    if (signal.aborted) stop();
    try {
      return await feed.run();
    } finally {
      signal.removeEventListener("abort", stop);
      this.#following = undefined;
    }
  }

  /** Archives the rest of the log, and closes it. Rejects if the WAL has failed. */
  async stop(): Promise<void> {
    for (const cancel of this.#cancels) cancel();
    try {
      await this.log.sync();
      this.#jobs.onTurn();
      this.#witnesses.save();
    } finally {
      await Promise.all([this.#jobs.stop(), this.#snapshots.stop()]);
      this.log.close();
    }
    this.#forgetArchived();
  }

  #forgetArchived(): void {
    this.log.forget(this.status.archive.chainEnd);
  }

  #skipped(after: number, reason: string): void {
    const { clock, logger } = this.#options;
    const revisions = `${after + 1}-${this.log.revision}`;
    const text = "skipped revisions, so the archive has a gap; a new backup follows";
    logger.log("warn", CALLER, text, { revisions, reason });
    if (clock.monotonicMs() - this.#gaps.lastMs > CALM_MS) this.#gaps.snapshots = 0;
    this.#gaps.lastMs = clock.monotonicMs();
    this.#jobs.onRestored();
  }

  async #openSnapshot() {
    const { config, clock } = this.#options;
    if (this.#following === undefined) throw new Error("no member is connected");
    const isAfterGap = this.status.lacksSnapshot;
    const snapshot = await this.#snapshots.open(this.#following.source).catch((error: unknown) => {
      if (error instanceof OtherHistory) {
        this.otherHistory = error;
        this.#following?.feed.end(error);
      }
      throw error;
    });
    if (!isAfterGap) return snapshot;
    const pauseMs = Math.min(snapshotPauseMs(++this.#gaps.snapshots), config.intervalMs);
    this.#gaps.pausedUntilMs = clock.monotonicMs() + pauseMs;
    return snapshot;
  }
}
