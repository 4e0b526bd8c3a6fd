// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import { nextTurn, type Timers } from "../../base/contracts/timers.ts";
import { commitsBatch, failpoint } from "../../base/failpoint.ts";
import { WritePace } from "../../core/backend/index.ts";
import type { MvccStore } from "../../core/mvcc/index.ts";
import type { BackendTuning } from "../config/index.ts";

/** Operations per step: a fraction of a millisecond, or 2 ms before the code is compiled. */
const STEP_OPERATIONS = 200;
/** A slice ends with the step that exceeds this time, in milliseconds. */
const SLICE_MS = 1.5;
/** And after this many operations: there may be nothing to do for now, for example during a read. */
const SLICE_OPERATIONS = 20 * STEP_OPERATIONS;
/**
 * Pause between slices while there are requests, which leaves a compaction a fifth of the loop. The
 * duration of an iteration does not show whether there are any: writes mostly wait for the disk.
 */
const PAUSE_MS = 5;
/** After this time without a request, slices follow each other without a pause. */
const QUIET_MS = 50;

/** Reports about compactions, for metrics. Durations are in milliseconds. */
export interface CompactionObserver {
  /** One slice took this long. */
  sliced(durationMs: number): void;
  /** All due compactions are done. */
  finished(durationMs: number, unixMs: number): void;
}

export interface CompactionDependencies {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly observer: CompactionObserver;
  readonly store: Pick<
    MvccStore,
    | "compactStep"
    | "isCompacting"
    | "compactRevision"
    | "removedRevision"
    | "compactedRows"
    | "counters"
  >;
  /** Increases with every served request. */
  readonly requests: () => number;
  /** True while the backend accepts no more writes before a commit. */
  readonly isStoreFull: () => boolean;
  /** Commits the store; false if it has failed. */
  readonly commit: () => Promise<boolean>;
  /** See `Backend.indexWritten`. */
  readonly indexWritten: () => Promise<void>;
  readonly failed: (error: unknown) => void;
  readonly pace: BackendTuning;
}

/**
 * Removes compacted revisions from the store in short slices between event-loop iterations,
 * with pauses while there are requests, so that these get most of the time. The removals are
 * committed in small transactions, so that the WAL gets most of the disk's time.
 */
export class CompactionWork {
  readonly #dependencies: CompactionDependencies;
  /** Each waits for the compaction at a revision; these ascend. */
  readonly #waiters: { readonly revision: number; readonly done: () => void }[] = [];
  #running = false;
  #stopped = false;
  #endPause = (): void => {};
  #startedMs: number | undefined;
  #requests = 0;
  readonly #writePace = new WritePace();
  /** Pages that were changed since this work last committed. */
  #pages = 0;
  /** The store's numbers of written and removed rows at the first commit of this work. */
  #began: { readonly written: number; readonly removed: number } | undefined;
  /** When the last request was noticed. */
  #busyMs = Number.NEGATIVE_INFINITY;

  constructor(dependencies: CompactionDependencies) {
    this.#dependencies = dependencies;
    this.#requests = dependencies.requests();
  }

  /** There may be something to remove: a compaction was applied, or the member has started. */
  wake(): void {
    if (this.#running || this.#stopped) return;
    this.#running = true;
    void this.#run().catch(this.#dependencies.failed);
  }

  /** Calls back when all compactions so far are done and committed. */
  whenDone(done: () => void): void {
    this.#waiters.push({ revision: this.#dependencies.store.compactRevision, done });
    this.wake();
  }

  /** Stops between two slices. Waiting callers are not called back. */
  stop(): void {
    this.#stopped = true;
    this.#endPause();
  }

  /** One slice; `waits` means that the next one needs a commit of the store first. */
  #step(): { readonly done: boolean; readonly waits: boolean } {
    const { clock, observer, store } = this.#dependencies;
    if (this.#dependencies.isStoreFull()) return { done: false, waits: true };
    if (!store.isCompacting) return { done: true, waits: false };
    const beganMs = clock.monotonicMs();
    this.#startedMs ??= beganMs;
    let left = Math.min(
      this.#dependencies.pace.compactionRows || SLICE_OPERATIONS,
      SLICE_OPERATIONS,
    );
    for (;;) {
      const maxOperations = Math.min(STEP_OPERATIONS, left);
      const maxPages = this.#writePace.pages - this.#pages;
      const outcome = store.compactStep({ maxOperations, maxPages });
      left -= maxOperations;
      this.#pages += outcome.pages;
      const tookMs = clock.monotonicMs() - beganMs;
      const goesOn = left > 0 && tookMs < SLICE_MS && outcome.pages < maxPages;
      if (goesOn && !outcome.done && !outcome.waits) continue;
      observer.sliced(tookMs);
      return outcome;
    }
  }

  async #run(): Promise<void> {
    this.#writePace.begin();
    this.#pages = 0;
    this.#began = undefined;
    while (!this.#stopped) {
      const { done, waits } = this.#step();
      if (done) break;
      // Later compactions may keep this loop running.
      if (this.#isAnyDone() && !(await this.#release())) return;
      failpoint("compactBeforeCommitBatch", () => !waits);
      if (commitsBatch(waits) && !(await this.#dependencies.commit())) return;
      failpoint("compactAfterCommitBatch", () => !waits);
      if (waits) await this.#dependencies.indexWritten();
      if (this.#pages >= this.#writePace.pages && !(await this.#commitPages())) return;
      if (!this.#stopped) await this.#yield();
    }
    if (this.#stopped) return;
    this.#tellFinished();
    if (this.#isAnyDone() && !(await this.#release())) return;
    this.#running = false;
    if (this.#waiters.length > 0 || this.#dependencies.store.isCompacting) this.wake();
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

  /** Commits, and pauses unless rows are written faster than they are removed. False after a failure. */
  async #commitPages(): Promise<boolean> {
    const { clock, commit, store } = this.#dependencies;
    const written = (): number => store.counters.puts + store.counters.deletes;
    const beganMs = clock.monotonicMs();
    this.#pages = 0;
    this.#began ??= { written: written(), removed: store.compactedRows };
    const began = this.#began;
    if (!(await commit())) return false;
    this.#writePace.stepped({
      tookMs: clock.monotonicMs() - beganMs,
      written: store.compactedRows - began.removed,
      gathered: written() - began.written,
      backlog: 0,
      isUrgent: false,
    });
    const { pauseMs } = this.#writePace;
    if (pauseMs >= 1 && !this.#stopped) await this.#pause(pauseMs);
    return true;
  }

  /** Lets the next iteration run, or several while there are requests. */
  async #yield(): Promise<void> {
    const { clock, timers, requests, pace } = this.#dependencies;
    if (pace.compactionPauseMs > 0) return this.#pause(pace.compactionPauseMs);
    const nowMs = clock.monotonicMs();
    const served = requests();
    if (served !== this.#requests) this.#busyMs = nowMs;
    this.#requests = served;
    if (nowMs - this.#busyMs < QUIET_MS) await this.#pause(PAUSE_MS);
    else await nextTurn(timers);
  }

  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const cancel = this.#dependencies.timers.after(ms, resolve);
      this.#endPause = () => {
        cancel();
        resolve();
      };
    });
  }

  #tellFinished(): void {
    if (this.#startedMs === undefined) return;
    const { clock, observer } = this.#dependencies;
    observer.finished(clock.monotonicMs() - this.#startedMs, clock.unixMs());
    this.#startedMs = undefined;
  }
}
