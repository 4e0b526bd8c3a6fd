// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import type { Cancel, Timers } from "../../base/contracts/timers.ts";
import { errorText } from "../../base/error-text.ts";
import type { TimelineId } from "../../core/archive/index.ts";
import {
  BackupAge,
  type BackupMember,
  backupDelayMs,
  ownBackups,
} from "../../core/archive/index.ts";
import type { BackupStatus } from "./backup-status.ts";
import type { BackupSource, BackupStore } from "./backup-store.ts";
import type { MemberTimeline } from "./member-timeline.ts";
import { mayUpload } from "./own-files.ts";
import type { Uploads } from "./uploads.ts";

const CALLER = "save/backups.ts";
/** Time between two checks whether a backup is due: a part of the interval, within these limits. */
const CHECKS_PER_INTERVAL = 10;
const CHECK_MS_MIN = 500;
const CHECK_MS_MAX = 10_000;
/**
 * Backups that start a new chain are this share of the interval apart, since a slow volume can cause one
 * gap after another. The backup of a Raft snapshot does not wait.
 */
const NEW_CHAIN_PAUSE_SHARE = 0.1;
/** For this long, a gap is checked again: in a shared directory, another member may still fill it. */
const NEW_GAP_MS = 120_000;
/** The time between two inspections of the files. Without an archive each starts a process, so they are rarer. */
const INSPECT_MS = 30_000;

export interface BackupsOptions {
  readonly intervalMs: number;
  readonly recipients: readonly string[];
  readonly directory: BackupStore;
  readonly timeline: Pick<MemberTimeline, "check" | "checkDirectory" | "checked">;
  readonly uploads: readonly Pick<Uploads, "added" | "check" | "stop">[];
  readonly status: BackupStatus;
  readonly memberId: bigint;
  readonly otherMemberIds: () => readonly bigint[];
  readonly leader: () => bigint;
  /** The other members that make backups and respond, with the times of their last ones. */
  readonly others: () => Promise<readonly (BackupMember & { readonly lastMs: number })[]>;
  /** Whether a linearizable read succeeds. Without one, this member may be behind. */
  readonly isCurrent: () => Promise<boolean>;
  /** Whether backups use space that the store or the WAL needs. */
  readonly usesReserve: () => boolean;
  readonly open: () => Promise<BackupSource>;
  /** A backup of an earlier term is replaced before the interval has passed. */
  readonly termMin?: () => number;
  /** While a majority contradicts this member's keys: the last revision at which they were right. */
  readonly contradictedAfter?: () => number | undefined;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

/** Saves this member's share of the scheduled backups. */
export class Backups {
  readonly #options: BackupsOptions;
  readonly #checkMs: number;
  readonly #abort = new AbortController();
  #cancel: Cancel = () => {};
  #running: Promise<void> | undefined;
  /** The timeline for which the directory was read. */
  #timeline: TimelineId | undefined;
  /** Whether the newest backup is of another timeline, so that this one would seem to have ended. */
  #isOvertaken = false;
  /** Whether the newest backup is from before the recipients were set. */
  #lacksEncrypted = false;
  /** Whether the member that saved the newest backup is gone. It may have been replaced for wrong keys. */
  #isOfFormerMember = false;
  /** The term of the newest backup. */
  #term = 0;
  /** Of the backups in the directory, and of those that peers report. */
  #ages: { readonly own: BackupAge; readonly peers: BackupAge };
  #dueSinceMs: number | undefined;
  #pauseMs = 0;
  #retryAtMs = 0;
  #newChainAtMs = 0;
  /** The time of the cluster's latest backup when `isAmbiguous` was last called. */
  #ambiguityAtMs = 0;
  /** The backup and the chain for which the gaps were last listed. */
  #gapsListedFor = "";
  #inspectAtMs = 0;
  #leavesBackups = false;
  #hasMarked = false;

  constructor(options: BackupsOptions) {
    this.#options = options;
    const part = options.intervalMs / CHECKS_PER_INTERVAL;
    this.#checkMs = Math.min(Math.max(part, CHECK_MS_MIN), CHECK_MS_MAX);
    options.status.isEnabled = true;
    this.#ages = this.#newAges();
  }

  #newAges() {
    const { clock, intervalMs } = this.#options;
    return { own: new BackupAge(clock, intervalMs), peers: new BackupAge(clock, intervalMs) };
  }

  #publishTimes(): void {
    const { own, peers } = this.#ages;
    this.#options.status.ownMs = own.unixMs;
    this.#options.status.latestMs = (own.ms <= peers.ms ? own : peers).unixMs;
  }

  start(): void {
    this.#cancel = this.#options.timers.every(this.#checkMs, () => this.startCheck());
    this.startCheck();
  }

  startCheck(): void {
    if (!this.#abort.signal.aborted) this.check().catch((error: unknown) => this.#failed(error));
  }

  /** Once this has resolved, nothing more is written. */
  async stop(): Promise<void> {
    this.#abort.abort();
    this.#cancel();
    await Promise.all([this.#running, ...this.#options.uploads.map((each) => each.stop())]);
  }

  /** Saves a backup if this member should; one check at a time. Never rejects. */
  check(): Promise<void> {
    this.#running ??= this.#checkOnce()
      .catch((error: unknown) => this.#failed(error))
      .finally(() => {
        this.#running = undefined;
        // A command that hangs must not hold up the next backup.
        if (this.#timeline === undefined) return;
        for (const uploads of this.#options.uploads)
          uploads.check().catch((error: unknown) => this.#failed(error));
      });
    return this.#running;
  }

  async #checkOnce(): Promise<void> {
    const { directory, timeline, status, others, clock } = this.#options;
    const peers = await others();
    const mayRetry = clock.monotonicMs() >= this.#retryAtMs;
    // The archive waits for this too, so it does not pause after a failure.
    await timeline.check().catch((error: unknown) => mayRetry && Promise.reject(error));
    if (mayRetry && this.#timeline !== timeline.checked)
      await this.#readDirectory(peers.length === 0);
    this.#ages.peers.observe(peers.map(({ lastMs }) => lastMs));
    this.#publishTimes();
    if (this.#timeline === undefined || this.#abort.signal.aborted) return;
    await this.#markIfContradicted();
    // A failing member retries out of order: only a success shows that the cause is gone.
    if (status.isSaveFailing ? mayRetry : this.#isDue(peers)) await this.#save(peers.length === 0);
    // The store and the WAL also grow between backups.
    else if (mayRetry && this.#options.usesReserve()) await this.#makeSpace();
    if (mayRetry && clock.monotonicMs() >= this.#inspectAtMs) await this.#inspect();
    if (status.archive.chainStart > 0) await this.#listGaps();
    if (this.#ambiguityAtMs === status.latestMs) return;
    this.#ambiguityAtMs = status.latestMs;
    // A directory that cannot be listed is reported by the next attempt to save a backup.
    status.isAmbiguous.directory = await directory.isAmbiguous(clock.unixMs()).catch(() => false);
  }

  async #markIfContradicted(): Promise<void> {
    const { contradictedAfter, directory, uploads } = this.#options;
    const revision = contradictedAfter?.();
    if (revision === undefined || this.#hasMarked) return;
    await directory.markContradicted(revision);
    this.#hasMarked = true;
    for (const each of uploads) each.added();
  }

  /** Notices files that someone has deleted, and a volume that holds fewer backups than it should. */
  async #inspect(): Promise<void> {
    const { directory, status, clock, intervalMs, logger } = this.#options;
    const { backupIndex, archive } = status;
    if (backupIndex === 0) return;
    const leastMs = archive.chainStart > 0 ? 0 : intervalMs / CHECKS_PER_INTERVAL;
    this.#inspectAtMs = clock.monotonicMs() + Math.max(Math.min(INSPECT_MS, intervalMs), leastMs);
    const { endIndex, leavesBackups, hasEvicted, lacksSpace } = await directory.inspect();
    status.keepsTooFew = lacksSpace && (hasEvicted || status.keepsTooFew);
    this.#leavesBackups ||= leavesBackups;
    // A gap has its own report, and gets a backup in any case.
    if (status.isUnprotected && !status.lacksFiles) return;
    const lacksFiles = this.#leavesBackups && endIndex < Math.max(backupIndex, archive.chainEnd);
    const text = "backups or segments have been deleted or cut short; a new backup follows";
    if (lacksFiles && !status.lacksFiles)
      logger.log("error", CALLER, text, { path: directory.pathOf("") });
    status.lacksFiles = lacksFiles;
  }

  async #listGaps(): Promise<void> {
    const { directory, status, clock } = this.#options;
    const state = `${status.ownMs} ${status.archive.chainStart}`;
    const isNew = status.gaps.some(({ unixMs }) => Math.abs(clock.unixMs() - unixMs) < NEW_GAP_MS);
    if (state === this.#gapsListedFor && !isNew) return;
    this.#gapsListedFor = state;
    status.gaps = await directory.gaps().catch(() => status.gaps);
  }

  /** False without a quorum, and if the timeline has to change first. */
  async #makeSpace(): Promise<boolean> {
    const { directory, timeline } = this.#options;
    if (!(await timeline.checkDirectory())) return false;
    await directory.makeSpace(0);
    this.#inspectAtMs = 0;
    return true;
  }

  /** False if nothing may be saved now. */
  async #readDirectory(isAlone: boolean): Promise<boolean> {
    const { directory, isCurrent, status, clock } = this.#options;
    const timeline = this.#options.timeline.checked;
    if (timeline === undefined) return false;
    const files = await directory.scan(clock.unixMs(), isAlone);
    if (!(await isCurrent()) || !(await this.#makeSpace())) return false;
    if (timeline !== this.#timeline) {
      [this.#ages, status.backupIndex, this.#newChainAtMs] = [this.#newAges(), 0, 0];
      this.#isOvertaken = true;
    }
    const newest = files.find(({ record }) => record !== undefined)?.record;
    this.#isOvertaken &&= (newest?.timeline ?? timeline) !== timeline;
    const own = ownBackups(files, timeline);
    const uploadable = own.findLast(({ name }) => mayUpload(this.#options, name));
    this.#lacksEncrypted = uploadable !== own.at(-1);
    const { memberId, otherMemberIds } = this.#options;
    const writer = own.at(-1)?.record.memberId ?? memberId;
    this.#isOfFormerMember = writer !== memberId && !otherMemberIds().includes(writer);
    status.backupIndex = Math.max(status.backupIndex, uploadable?.record.index ?? 0);
    this.#term = Math.max(this.#term, uploadable?.record.term ?? 0);
    this.#ages.own.observe(own.map(({ unixMs }) => unixMs));
    this.#timeline = timeline;
    return true;
  }

  /** Whether the timeline or its archive has no backup that it can continue. */
  get #needsNewChain(): boolean {
    const { status, clock, termMin } = this.#options;
    const { chainStart, awaitsBackup } = status.archive;
    const isNeeded =
      status.backupIndex + 1 < chainStart ||
      awaitsBackup ||
      status.lacksFiles ||
      this.#term < (termMin?.() ?? 0) ||
      this.#isOvertaken ||
      this.#isOfFormerMember ||
      this.#lacksEncrypted;
    return status.lacksSnapshot || (isNeeded && clock.monotonicMs() >= this.#newChainAtMs);
  }

  /**
   * The backups of other members do not help an archive, which needs one in its own directory. Nor do
   * they replace an old timeline in this directory.
   */
  get #isNeeded(): boolean {
    const { status, intervalMs } = this.#options;
    const { own, peers } = this.#ages;
    const needsOwn = status.archive.chainStart > 0 || status.isAmbiguous.directory;
    const ageMs = needsOwn ? own.ms : Math.min(own.ms, peers.ms);
    return ageMs >= intervalMs || this.#needsNewChain;
  }

  #isDue(peers: readonly BackupMember[]): boolean {
    const { status, memberId, leader, clock, intervalMs } = this.#options;
    if (!this.#isNeeded || leader() === 0n) {
      this.#dueSinceMs = undefined;
      return false;
    }
    this.#dueSinceMs ??= clock.monotonicMs();
    const own = { id: memberId, isFailing: status.isFailing };
    const delayMs = backupDelayMs(own, peers, leader(), this.#needsNewChain ? 0 : intervalMs);
    return clock.monotonicMs() - this.#dueSinceMs >= delayMs;
  }

  async #save(isAlone: boolean): Promise<void> {
    const { directory, status, open, clock, intervalMs, logger } = this.#options;
    if (!(await this.#readDirectory(isAlone))) return;
    // In a shared directory, another member may have saved it.
    if (!status.isSaveFailing && !this.#isNeeded) return;
    const nowMs = clock.unixMs();
    // A name has whole seconds.
    const startedMs = Math.floor(nowMs / 1000) * 1000;
    const startedAtMs = clock.monotonicMs() - (nowMs - startedMs);
    const source = await open();
    const saved = await directory
      .save(source, startedMs, this.#abort.signal)
      .finally(() => source.close());
    if (saved === undefined) return;
    status.isSaveFailing = false;
    this.#ages.own.saved(startedMs, startedAtMs);
    this.#publishTimes();
    if (this.#needsNewChain && status.backupIndex > 0)
      this.#newChainAtMs = clock.monotonicMs() + intervalMs * NEW_CHAIN_PAUSE_SHARE;
    status.backupIndex = source.snapshot.metadata.index;
    this.#term = source.snapshot.metadata.term;
    this.#isOvertaken = false;
    this.#lacksEncrypted = false;
    this.#isOfFormerMember = false;
    status.lacksFiles = false;
    this.#dueSinceMs = undefined;
    this.#pauseMs = 0;
    for (const uploads of this.#options.uploads) uploads.added();
    const { bytes, revision } = saved.record;
    logger.log("info", CALLER, "made a backup", {
      path: directory.pathOf(saved.name),
      bytes,
      revision,
      timeline: saved.record.timeline,
      history: saved.record.timeline,
    });
    // Not a failure to save, which would be retried with another backup at every check.
    for (const error of await directory.removeExpired()) {
      status.failures++;
      logger.log("error", CALLER, "failed to delete an old backup", { error });
    }
  }

  #failed(error: unknown): void {
    if (this.#abort.signal.aborted) return;
    const { status, clock, intervalMs, logger } = this.#options;
    status.failures++;
    status.isSaveFailing = true;
    this.#pauseMs = Math.min(Math.max(2 * this.#pauseMs, this.#checkMs), intervalMs);
    this.#retryAtMs = clock.monotonicMs() + this.#pauseMs;
    logger.log("error", CALLER, "failed to make a backup", { error: errorText(error) });
  }
}
