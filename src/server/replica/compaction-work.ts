// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import { commitsBatch, failpoint } from "../../base/failpoint.ts";
import { type Space, shareOf } from "../../base/space.ts";
import {
  type BackgroundScheduler,
  type BackgroundWork,
  COMPACTION_CATCH_UP,
  COMPACTION_LAG_ROW_BYTES,
  COMPACTION_LAG_ROWS_MIN,
  COMPACTION_QUOTA_SHARES,
  COMPACTION_STEP_ROWS,
  CorruptionError,
  SLICE_PAUSE_MS,
} from "../../core/backend/index.ts";
import type { MvccStore } from "../../core/mvcc/index.ts";
import type { BackendTuning } from "../config/index.ts";

/** A compaction that has met corruption continues when a bit is corrected, or the store replaced. */
const SUSPENDED_PAUSE_MS = 200;

/** Reports about compactions, for metrics. Durations are in milliseconds. */
export interface CompactionObserver {
  /** One slice took this long. */
  sliced(durationMs: number): void;
  /** All due compactions are done. */
  finished(durationMs: number, unixMs: number): void;
}

export interface CompactionDependencies {
  readonly clock: Clock;
  readonly scheduler: Pick<BackgroundScheduler, "register">;
  readonly observer: CompactionObserver;
  readonly store: Pick<
    MvccStore,
    | "compactStep"
    | "isCompacting"
    | "isCompactionSuspended"
    | "compactRevision"
    | "removedRevision"
    | "compactionBacklog"
    | "keyCount"
    | "counters"
  >;
  /** The use of the quota; undefined without one. */
  readonly space: () => Space | undefined;
  /** True while the backend accepts no more writes before a commit. */
  readonly isStoreFull: () => boolean;
  /** Commits the store; false if it has failed. */
  readonly commit: () => Promise<boolean>;
  /** See `Backend.indexWritten`. */
  readonly indexWritten: () => Promise<void>;
  readonly failed: (error: unknown) => void;
  readonly pace: BackendTuning;
}

/** The moment at which a compaction was requested. */
interface Request {
  readonly revision: number;
  readonly writtenRows: number;
  /** The rows that writers may add until it is done. */
  readonly allowedRows: number;
  /** The count of written rows from which on the compaction is far behind. */
  readonly catchUpRows: number;
}

type StepOutcome = ReturnType<MvccStore["compactStep"]>;

/** Removes compacted revisions from the store, in the slices and transactions that the scheduler allows. */
export class CompactionWork {
  readonly #dependencies: CompactionDependencies;
  readonly #work: BackgroundWork;
  /** Each waits for the compaction at a revision; these ascend. */
  readonly #waiters: { readonly revision: number; readonly done: () => void }[] = [];
  /** The two oldest unfinished compactions. Later ones are merged with the second. */
  #requests: Request[] = [];
  #isRunning = false;
  #startedMs: number | undefined;
  /** Pages that were changed since this work last committed. */
  #pages = 0;
  /** The puts and deletes at that commit, and how many of them had arrived since the commit before it. */
  #writes = { total: 0, arrived: 0 };

  constructor(dependencies: CompactionDependencies) {
    this.#dependencies = dependencies;
    this.#work = dependencies.scheduler.register(() => this.pressure);
  }

  /** Whether compacted rows are still in the store, or their removal is not committed yet. */
  get isUnfinished(): boolean {
    return this.#dependencies.store.isCompacting || this.#pages > 0;
  }

  /** Grows with the rows written since the oldest unfinished compaction, and with the use of the quota. */
  get pressure(): number {
    const oldest = this.#oldest;
    if (oldest === undefined || this.#dependencies.store.isCompactionSuspended) return 0;
    const lag = (this.#writtenRows - oldest.writtenRows) / oldest.allowedRows;
    const space = this.#dependencies.space();
    const { from, to } = COMPACTION_QUOTA_SHARES;
    const fullness = space === undefined ? 0 : (shareOf(space) - from) / (to - from);
    return Math.min(Math.max(lag, fullness), 1);
  }

  /** There may be something to remove: a compaction was applied, or the member has started. */
  wake(): void {
    this.#noteRequest();
    if (this.#isRunning || this.#work.isStopped) return;
    this.#isRunning = true;
    void this.#run().catch(this.#dependencies.failed);
  }

  /**
   * Calls back when all compactions so far are done and committed, or are suspended; not if the
   * scheduler stops.
   */
  whenDone(done: () => void): void {
    this.#waiters.push({ revision: this.#dependencies.store.compactRevision, done });
    this.wake();
  }

  get #oldest(): Request | undefined {
    return this.#requests.find(({ revision }) => !this.#isRemoved(revision));
  }

  /**
   * With little CPU time, a commit of any size is slow, so the scheduler allows only its smallest
   * transactions. A compaction that is far behind therefore sizes them by the writes instead.
   */
  get #pagesMax(): number {
    const { pagesPerWrite, pagesMax } = COMPACTION_CATCH_UP;
    const isFarBehind = this.#writtenRows >= (this.#oldest?.catchUpRows ?? Infinity);
    const needed = isFarBehind ? pagesPerWrite * this.#writes.arrived : 0;
    return Math.max(this.#work.pages, Math.min(needed, pagesMax));
  }

  get #writtenRows(): number {
    const { puts, deletes, putBytes } = this.#dependencies.store.counters;
    return puts + deletes + putBytes / COMPACTION_LAG_ROW_BYTES;
  }

  #noteRequest(): void {
    const { store } = this.#dependencies;
    const revision = store.compactRevision;
    if (this.#requests.at(-1)?.revision === revision) return;
    this.#requests = this.#requests.filter((request) => !this.#isRemoved(request.revision));
    if (this.#requests.length === 2 || !store.isCompacting) return;
    const allowedRows = Math.max(store.compactionBacklog, COMPACTION_LAG_ROWS_MIN);
    const writtenRows = this.#writtenRows;
    const keys = Math.max(store.keyCount, COMPACTION_LAG_ROWS_MIN);
    const catchUpRows = writtenRows + COMPACTION_CATCH_UP.rowsPerKey * keys;
    this.#requests.push({ revision, writtenRows, allowedRows, catchUpRows });
  }

  async #run(): Promise<void> {
    const { store, pace, commit, indexWritten } = this.#dependencies;
    const work = this.#work;
    work.begin();
    this.#writes = { total: store.counters.puts + store.counters.deletes, arrived: 0 };
    while (store.isCompacting) {
      const outcome = await this.#sliceUnlessSuspended();
      if (work.isStopped) return;
      if (outcome === undefined) continue;
      const { done, waits, isHeld } = outcome;
      if (done) break;
      // Later compactions may keep this loop running.
      if (this.#isAnyDone() && !(await this.#release())) return;
      failpoint("compactBeforeCommitBatch", () => !waits);
      if (commitsBatch(waits) && !(await commit())) return;
      failpoint("compactAfterCommitBatch", () => !waits);
      if (waits) await indexWritten();
      if (this.#pages >= this.#pagesMax && !(await this.#commitPages())) return;
      const pauseMs = pace.compactionPauseMs || (isHeld ? SLICE_PAUSE_MS : 0);
      if (pauseMs > 0) await work.pause(pauseMs);
    }
    this.#tellFinished();
    if ((this.#isAnyDone() || this.#pages > 0) && !(await this.#release())) return;
    this.#pages = 0;
    this.#isRunning = false;
    if (this.#waiters.length > 0 || store.isCompacting) this.wake();
  }

  /** Undefined after a pause, if the store has a corrupt page; this slice may be the one that finds it. */
  async #sliceUnlessSuspended(): Promise<StepOutcome | undefined> {
    const { store } = this.#dependencies;
    try {
      if (!store.isCompactionSuspended) return await this.#slice();
      for (const { done } of this.#waiters.splice(0)) done();
    } catch (error) {
      if (!(error instanceof CorruptionError) || error.isMismatch) throw error;
    }
    await this.#work.pause(SUSPENDED_PAUSE_MS);
    return undefined;
  }

  /** One slice; `waits` means that the next one needs a commit of the store first. */
  async #slice(): Promise<StepOutcome> {
    const { clock, observer, store, pace, isStoreFull } = this.#dependencies;
    let outcome: StepOutcome = { done: false, waits: true, isHeld: false, pages: 0 };
    let left = pace.compactionRows || Number.POSITIVE_INFINITY;
    const tookMs = await this.#work.slice(() => {
      if (isStoreFull()) return false;
      this.#startedMs ??= clock.monotonicMs();
      const maxOperations = Math.min(COMPACTION_STEP_ROWS, left);
      const maxPages = this.#pagesMax - this.#pages;
      outcome = store.compactStep({ maxOperations, maxPages });
      left -= maxOperations;
      this.#pages += outcome.pages;
      return (
        left > 0 && outcome.pages < maxPages && !(outcome.done || outcome.waits || outcome.isHeld)
      );
    });
    observer.sliced(tookMs);
    return outcome;
  }

  #isAnyDone(): boolean {
    const [first] = this.#waiters;
    return first !== undefined && this.#isRemoved(first.revision);
  }

  #isRemoved(revision: number): boolean {
    const { store } = this.#dependencies;
    return !store.isCompacting || store.removedRevision >= revision;
  }

  /** Commits, and calls back those whose compaction is done. False after a failure. */
  async #release(): Promise<boolean> {
    const count = this.#waiters.findLastIndex(({ revision }) => this.#isRemoved(revision)) + 1;
    const released = this.#waiters.splice(0, count);
    if (!(await this.#dependencies.commit())) return false;
    for (const { done } of released) done();
    return true;
  }

  /** Commits, and makes the pause that the scheduler asks for. False after a failure. */
  async #commitPages(): Promise<boolean> {
    const { clock, commit, store } = this.#dependencies;
    const beganMs = clock.monotonicMs();
    if (!(await commit())) return false;
    this.#pages = 0;
    const total = store.counters.puts + store.counters.deletes;
    this.#writes = { total, arrived: total - this.#writes.total };
    await this.#work.wrote(clock.monotonicMs() - beganMs);
    return true;
  }

  #tellFinished(): void {
    if (this.#startedMs === undefined) return;
    const { clock, observer } = this.#dependencies;
    observer.finished(clock.monotonicMs() - this.#startedMs, clock.unixMs());
    this.#startedMs = undefined;
  }
}
