// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import { failpoint } from "../../base/failpoint.ts";
import type { Entry, HardState } from "../../core/raft/index.ts";
import { type AppendEffect, appendBytes } from "../../core/replica/index.ts";
import type { Committed, Wal } from "../../core/wal/index.ts";

/**
 * For batches of at most this many entries the member waits on the spot, since coming back to them in
 * a later iteration costs more; but not while reads are being served.
 */
const WAITED_ENTRIES_MAX = 2;
/** After reads with pauses up to this length, more are expected. */
const READ_PAUSE_MS_MAX = 1_000;
/** With a slower disk, the member never waits on the spot. */
const WAITED_SYNC_MS_MAX = 1.5;
/** A disk may stall for any time: then the member continues. */
const PATIENCE_MS = 3;
/** A new commit index waits this long for a batch that it can join. */
const COMMIT_INDEX_MS = 50;

export interface LogWriterObserver {
  wrote(bytes: number, durationMs: number): void;
  /** One fdatasync took this long. */
  synced(durationMs: number): void;
}

/**
 * Runs append effects: everything collected is written in one call and made durable with one fdatasync, in
 * the log's own thread, and completions are reported in the order of the appends. Meanwhile appends
 * are only collected: writing to a file that is being synced waits for the disk.
 */
export class LogWriter {
  readonly #wal: Wal;
  readonly #clock: Clock;
  readonly #observer: LogWriterObserver;
  readonly #reads: () => number;
  readonly #done: (append: AppendEffect) => void;
  readonly #wake: () => void;
  readonly #failed: (error: unknown) => void;
  readonly #batchBytes: number | undefined;
  #gathered: AppendEffect[] = [];
  #syncing = false;
  #running: Promise<void> | undefined;
  /** Since when the log's thread has been at work on a batch. */
  #busySinceMs: number | undefined;
  #lastSyncMs = 0;
  /** The latest state of which only the commit index is new, and since when it waits. */
  #commitIndex: { readonly hardState: HardState; readonly sinceMs: number } | undefined;
  /**
   * The number of reads at the last batch, when a batch last found new ones, and after what pause.
   */
  #readsBefore = 0;
  #readAtMs = Number.NEGATIVE_INFINITY;
  #readPauseMs = Number.POSITIVE_INFINITY;
  #dead = false;

  /**
   * `reads` increases with every served read. `done` is called for each durable append; `wake` for
   * completions outside an iteration; `failed` after a failed write or sync, after which nothing is
   * reported as done.
   */
  constructor(options: {
    wal: Wal;
    clock: Clock;
    observer: LogWriterObserver;
    reads: () => number;
    done: (append: AppendEffect) => void;
    wake: () => void;
    failed: (error: unknown) => void;
    /** A batch ends with the append that reaches this size. By default, it has all collected appends. */
    batchBytes?: number | undefined;
  }) {
    this.#batchBytes = options.batchBytes;
    this.#wal = options.wal;
    this.#clock = options.clock;
    this.#observer = options.observer;
    this.#reads = options.reads;
    this.#done = options.done;
    this.#wake = options.wake;
    this.#failed = options.failed;
  }

  /**
   * Resolves when no sync is running; appends that were only collected are never reported. The log
   * may be closed then.
   */
  async settle(): Promise<void> {
    await this.#running?.catch(() => {});
    if (!this.#dead) this.#writeCommitIndex();
  }

  /** After the loop has stopped, writes the collected appends for as long as more are needed. */
  async drain(needsMore: () => boolean): Promise<void> {
    while (!this.#dead && needsMore() && (this.#syncing || this.#gathered.length > 0)) {
      this.flush();
      await this.#running?.catch(() => {});
    }
  }

  /** For how long the disk has not responded, in milliseconds; 0 while it is idle. */
  get waitsForMs(): number {
    const sinceMs = this.#busySinceMs;
    return sinceMs === undefined ? 0 : this.#clock.monotonicMs() - sinceMs;
  }

  /** Whether new appends have to wait for a write or sync. */
  get isBusy(): boolean {
    return this.#syncing;
  }

  append(effect: AppendEffect): void {
    if (!this.#dead) this.#gathered.push(effect);
  }

  /**
   * Writes and syncs the collected appends. True if completions were reported during the call, so
   * that there is more to do in this iteration.
   */
  flush(): boolean {
    if (this.#dead || this.#syncing) return false;
    if (this.#gathered.length === 0) {
      this.#flushCommitIndex();
      return false;
    }
    const batch = this.#takeBatch();
    if (batch.some(({ mustSync, snapshot }) => mustSync || snapshot !== undefined)) {
      return this.#write(batch);
    }
    // Only the commit index is new, which counts without being on the disk.
    const hardState = hardStateOf(batch);
    const sinceMs = this.#commitIndex?.sinceMs ?? this.#clock.monotonicMs();
    if (hardState !== undefined) this.#commitIndex = { hardState, sinceMs };
    this.#complete(batch);
    return true;
  }

  /** Without further entries the commit index is written by itself. */
  #flushCommitIndex(): void {
    const waiting = this.#commitIndex;
    if (waiting === undefined) return;
    if (this.#clock.monotonicMs() - waiting.sinceMs < COMMIT_INDEX_MS) return;
    this.#commitIndex = undefined;
    this.#commit([], waiting.hardState, [], { isDurable: false, patienceMs: 0 });
  }

  /** Writes it in the calling thread. */
  #writeCommitIndex(): void {
    const waiting = this.#commitIndex;
    this.#commitIndex = undefined;
    if (waiting !== undefined) this.#wal.append(waiting.hardState, []);
  }

  /** The appends to write together. A snapshot restarts the log, so its append is written alone. */
  #takeBatch(): AppendEffect[] {
    let leftBytes = this.#batchBytes;
    const at = this.#gathered.findIndex(({ snapshot, entries }) => {
      if (snapshot !== undefined) return true;
      if (leftBytes === undefined) return false;
      const isBeyond = leftBytes <= 0;
      leftBytes -= appendBytes(entries);
      return isBeyond;
    });
    if (at >= 0) return this.#gathered.splice(0, Math.max(at, 1));
    const batch = this.#gathered;
    this.#gathered = [];
    return batch;
  }

  /** Whether reads are likely during this batch's sync. */
  #expectsReads(): boolean {
    const nowMs = this.#clock.monotonicMs();
    const reads = this.#reads();
    if (reads !== this.#readsBefore) {
      this.#readPauseMs = nowMs - this.#readAtMs;
      this.#readAtMs = nowMs;
      this.#readsBefore = reads;
    }
    return Math.max(this.#readPauseMs, nowMs - this.#readAtMs) < READ_PAUSE_MS_MAX;
  }

  #write(batch: readonly AppendEffect[]): boolean {
    const [only] = batch;
    const entries =
      batch.length === 1 && only !== undefined
        ? only.entries
        : batch.flatMap((effect) => effect.entries);
    const hardState = hardStateOf(batch) ?? this.#commitIndex?.hardState;
    this.#commitIndex = undefined;
    failpoint("raftBeforeSave");
    try {
      const snapshot = only?.snapshot?.metadata;
      if (snapshot !== undefined) {
        failpoint("raftBeforeSaveSnap");
        this.#wal.saveSnapshot(snapshot.index, snapshot.term, snapshot.confState);
        failpoint("raftAfterSaveSnap");
      }
    } catch (error) {
      this.#die(error);
      return false;
    }
    const isSmall = entries.length <= WAITED_ENTRIES_MAX && this.#lastSyncMs < WAITED_SYNC_MS_MAX;
    const patienceMs = isSmall && !this.#expectsReads() ? PATIENCE_MS : 0;
    return this.#commit(batch, hardState, entries, { isDurable: true, patienceMs });
  }

  readonly #synced = (durationMs: number): void => this.#observer.synced(durationMs);

  /** True if it was done on the spot. */
  #commit(
    batch: readonly AppendEffect[],
    hardState: HardState | undefined,
    entries: readonly Entry[],
    options: { readonly isDurable: boolean; readonly patienceMs: number },
  ): boolean {
    const startMs = this.#clock.monotonicMs();
    const finish = ({ bytes, writeMs }: Committed): void => {
      this.#observer.wrote(bytes, writeMs);
      if (options.isDurable) this.#lastSyncMs = this.#clock.monotonicMs() - startMs - writeMs;
      failpoint("raftAfterSave");
      this.#complete(batch);
    };
    const { isDurable, patienceMs } = options;
    const synced = isDurable ? this.#synced : undefined;
    let committed: Committed | Promise<Committed>;
    try {
      committed = this.#wal.commit(hardState, entries, { isDurable, patienceMs, synced });
    } catch (error) {
      this.#die(error);
      return false;
    }
    if (committed instanceof Promise) {
      this.#finishLater(committed, finish, startMs);
      return false;
    }
    finish(committed);
    return true;
  }

  #finishLater(
    committing: Promise<Committed>,
    finish: (committed: Committed) => void,
    startMs: number,
  ): void {
    this.#syncing = true;
    this.#busySinceMs = startMs;
    const ended = (): void => {
      this.#syncing = false;
      this.#busySinceMs = undefined;
    };
    this.#running = committing.then(
      (committed) => {
        ended();
        if (this.#dead) return;
        finish(committed);
        this.#wake();
      },
      (error: unknown) => {
        ended();
        this.#die(error);
      },
    );
  }

  /**
   * Writes something else than an append and makes it durable, in order, between batches. Rejects
   * when the log has failed.
   */
  async record(write: () => void): Promise<void> {
    while (this.#syncing) await this.#running?.catch(() => {});
    try {
      // A snapshot counts only if the log has committed its index.
      this.#writeCommitIndex();
      write();
      this.#syncing = true;
      this.#busySinceMs = this.#clock.monotonicMs();
      this.#running = this.#wal.sync().finally(() => {
        this.#syncing = false;
        this.#busySinceMs = undefined;
      });
      await this.#running;
    } catch (error) {
      this.#die(error);
      throw error;
    }
    this.#wake();
  }

  #complete(appends: readonly AppendEffect[]): void {
    for (const append of appends) this.#done(append);
  }

  #die(error: unknown): void {
    if (this.#dead) return;
    this.#dead = true;
    this.#failed(error);
  }
}

function hardStateOf(batch: readonly AppendEffect[]): HardState | undefined {
  return batch.findLast(({ hardState }) => hardState !== undefined)?.hardState;
}
