// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import type { Cancel, Timers } from "../../base/contracts/timers.ts";
import {
  type Backend,
  BUSY_COMMIT_BYTES,
  BUSY_COMMIT_PAUSE_MS,
  COMMIT_INTERVAL_MS,
  SLOWEST_BYTES_PER_MS,
} from "../../core/backend/index.ts";
import type { BackendTuning } from "../config/index.ts";
import type { WalBarrier } from "./wal-barrier.ts";

export interface StoreWriterObserver {
  /** One commit of the backend took this long, without its wait for the WAL. */
  committed(durationMs: number): void;
}

/**
 * Commits the backend an interval after a write, or earlier if enough has gathered. Without writes
 * no timer runs: an idle process should not wake up.
 */
export class StoreWriter {
  readonly #backend: Backend;
  readonly #barrier: WalBarrier;
  readonly #clock: Clock;
  readonly #timers: Timers;
  readonly #observer: StoreWriterObserver;
  readonly #failed: (error: unknown) => void;
  readonly #afterCommit: () => void;
  readonly #intervalMs: number;
  readonly #operationsMax: number;
  readonly #busyPauseMs: number;
  #committedAtMs = Number.NEGATIVE_INFINITY;
  #pendingWrite: { readonly step: number; readonly seenMs: number } | undefined;
  #cancelWait: Cancel | undefined;
  #running: Promise<void> | undefined;
  /** A commit has failed: the state of the store is unknown, and nothing more is written to it. */
  #dead = false;
  #isClosed = false;

  constructor(options: {
    backend: Backend;
    barrier: WalBarrier;
    clock: Clock;
    timers: Timers;
    observer: StoreWriterObserver;
    failed: (error: unknown) => void;
    afterCommit: () => void;
    pace: BackendTuning;
  }) {
    const { commitMs, commitOperations } = options.pace;
    this.#intervalMs = commitMs || COMMIT_INTERVAL_MS;
    this.#busyPauseMs = commitMs || BUSY_COMMIT_PAUSE_MS;
    this.#operationsMax = commitOperations || Number.POSITIVE_INFINITY;
    this.#backend = options.backend;
    this.#barrier = options.barrier;
    this.#backend.setCommitBarrier(({ consistentIndex }) => this.#barrier.pass(consistentIndex));
    this.#clock = options.clock;
    this.#timers = options.timers;
    this.#observer = options.observer;
    this.#failed = options.failed;
    this.#afterCommit = options.afterCommit;
  }

  /** For how long a commit has been overdue, in milliseconds. Call it with every tick. */
  measureWait(): number {
    const write = this.#backend.pendingWrite;
    // A wait for the WAL is reported as that of the WAL.
    if (write === undefined || this.#barrier.isWaiting) return 0;
    const nowMs = this.#clock.monotonicMs();
    if (this.#pendingWrite?.step !== write.step) this.#pendingWrite = { ...write, seenMs: nowMs };
    return Math.max(nowMs - this.#pendingWrite.seenMs - write.bytes / SLOWEST_BYTES_PER_MS, 0);
  }

  /** Call this after each iteration: starts a commit if enough has gathered, else sets the timer. */
  check(): void {
    const { wantsCommit, pendingOperations } = this.#backend;
    if (wantsCommit || pendingOperations >= this.#operationsMax || this.#isBusy()) this.#start();
    else if (this.#cancelWait === undefined && pendingOperations > 0) this.#wait();
  }

  #isBusy(): boolean {
    if (this.#backend.pendingBytes < BUSY_COMMIT_BYTES) return false;
    return this.#clock.monotonicMs() - this.#committedAtMs >= this.#busyPauseMs;
  }

  #wait(): void {
    if (this.#dead || this.#isClosed) return;
    this.#cancelWait = this.#timers.after(this.#intervalMs, () => {
      this.#cancelWait = undefined;
      if (this.#backend.pendingOperations > 0) this.#start();
    });
  }

  /** Commits everything so far; true once it is on disk, false if the store has failed. */
  async commit(): Promise<boolean> {
    while (this.#running !== undefined) await this.#running;
    this.#start();
    await this.#running;
    return !this.#dead;
  }

  /** Commits the rest and stops. If the store fails, the log still has the entries. */
  async close(): Promise<void> {
    this.abandon();
    await this.commit();
  }

  /** Stops without a last commit: the log has the missing entries. */
  abandon(): void {
    this.#isClosed = true;
    this.#cancelWait?.();
  }

  #start(): void {
    if (!this.#dead) this.#running ??= this.#run();
  }

  async #run(): Promise<void> {
    const startMs = this.#clock.monotonicMs();
    const waitedBeforeMs = this.#barrier.waitedMs;
    try {
      await this.#backend.commit();
      this.#committedAtMs = this.#clock.monotonicMs();
      const waitedMs = this.#barrier.waitedMs - waitedBeforeMs;
      this.#observer.committed(this.#committedAtMs - startMs - waitedMs);
      this.#running = undefined;
      this.#afterCommit();
    } catch (error) {
      this.#running = undefined;
      this.#dead = true;
      this.#failed(error);
    }
  }
}
