// SPDX-License-Identifier: Apache-2.0
//
// Shares the main thread and the disk between clients and background work. Each job reports its
// pressure, which grows while its backlog does:
//
//   0     the job is on schedule: short steps, with pauses while clients are active
//   0.5   no pauses (`PRESSURE_BEHIND`)
//   1     slices and transactions are `STEP_SCALE_MAX` times as large, which slows the writers
//
// See docs/adr/0035-paced-store-writes.md.

import type { Clock } from "../../base/contracts/clock.ts";
import type { Timers } from "../../base/contracts/timers.ts";
import {
  PRESSURE_BEHIND,
  QUIET_MS,
  SLICE_MS,
  SLICE_PAUSE_MS,
  STEP_MS_MAX,
  STEP_PAGES_FIRST,
  STEP_PAGES_STOPPED,
  STEP_PAUSE_FACTOR,
  STEP_PAUSE_MS_MAX,
  STEP_SCALE_MAX,
} from "./limits.ts";
import { nextStepPages } from "./write-pace.ts";

/** The pace of a job's transactions. */
export interface WritePace {
  /** The job begins to write. Free pages may be far more scattered than the last time. */
  begin(): void;
  /** The next transaction should change about this many leaf pages. */
  readonly pages: number;
  /** A transaction of that size has taken so long. Resolves when the next one may begin. */
  wrote(tookMs: number): Promise<void>;
}

/** One job's share of the main thread and of the disk. */
export interface BackgroundWork extends WritePace {
  /**
   * Waits for the job's turn, and then repeats `step` until it returns false or the slice's time is
   * over. Resolves with the slice's duration in milliseconds, and rejects if `step` throws.
   */
  slice(step: () => boolean): Promise<number>;
  /** Resolves after a delay in milliseconds, or when the scheduler stops. */
  pause(ms: number): Promise<void>;
  /** From then on nothing waits, and `slice` runs no step. */
  readonly isStopped: boolean;
}

export interface SchedulerDependencies {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly timers: Pick<Timers, "after" | "soon">;
  /** Increases with every served request. */
  readonly requests: () => number;
  /** Increases with every applied entry. */
  readonly writes: () => number;
}

/** The factor by which a job's steps are larger than those of a job that is on schedule. */
function scaleAt(pressure: number): number {
  const excess = (Math.min(pressure, 1) - PRESSURE_BEHIND) / (1 - PRESSURE_BEHIND);
  return STEP_SCALE_MAX ** Math.max(excess, 0);
}

/** The share of its pauses that a job still makes. */
function pauseShareAt(pressure: number): number {
  return Math.max(1 - pressure / PRESSURE_BEHIND, 0);
}

export class BackgroundScheduler {
  readonly #dependencies: SchedulerDependencies;
  /** Each ends a pause. There is at most one for each job, and one between slices. */
  readonly #pauses = new Set<() => void>();
  /** The pressures of the jobs that wait for a slice. */
  readonly #waiting: (() => number)[] = [];
  /** Settles when the last requested slice has ended. */
  #lastSlice: Promise<unknown> = Promise.resolve();
  #sliceEndedMs = Number.NEGATIVE_INFINITY;
  #lastRequest: { readonly count: number; readonly seenMs: number };
  #isStopped = false;
  #hasLargeSteps = false;

  constructor(dependencies: SchedulerDependencies) {
    this.#dependencies = dependencies;
    this.#lastRequest = { count: dependencies.requests(), seenMs: Number.NEGATIVE_INFINITY };
  }

  /** Adds a job, which awaits each call of the result before it makes the next. */
  register(pressure: () => number): BackgroundWork {
    const { writes } = this.#dependencies;
    const isStopped = (): boolean => this.#isStopped;
    const hasLargeSteps = (): boolean => this.#hasLargeSteps;
    // The size of a transaction without pressure, and the factor that pressure adds.
    let pages = STEP_PAGES_FIRST;
    let scale = 1;
    let seenWrites = writes();
    return {
      slice: (step) => this.#queueSlice(pressure, step),
      pause: (ms) => this.#pause(ms),
      begin: () => {
        pages = STEP_PAGES_FIRST;
        scale = 1;
        seenWrites = writes();
      },
      get pages() {
        return hasLargeSteps() ? STEP_PAGES_STOPPED : Math.ceil(pages * scale);
      },
      wrote: async (tookMs) => {
        const next = nextStepPages(pages, tookMs / scale);
        const stepMs = (tookMs / scale) * (next / pages);
        pages = next;
        scale = Math.max(1, Math.min(scaleAt(pressure()), STEP_MS_MAX / stepMs));
        const hasWriters = writes() !== seenWrites;
        seenWrites = writes();
        const fullMs = hasWriters ? Math.min(STEP_PAUSE_MS_MAX, STEP_PAUSE_FACTOR * tookMs) : 0;
        const pauseMs = fullMs * pauseShareAt(pressure());
        if (pauseMs >= 1) await this.#pause(pauseMs);
      },
      get isStopped() {
        return isStopped();
      },
    };
  }

  /** With `hasLargeSteps`, the remaining transactions need fewer syncs, but more disk space. */
  stop(hasLargeSteps = false): void {
    this.#isStopped = true;
    this.#hasLargeSteps = hasLargeSteps;
    for (const end of this.#pauses) end();
  }

  /** Slices run in the order of their requests, one in each iteration of the event loop. */
  #queueSlice(pressure: () => number, step: () => boolean): Promise<number> {
    this.#waiting.push(pressure);
    const slice = this.#lastSlice.then(async () => {
      await this.#pause(this.#slicePauseMs());
      this.#waiting.shift();
      return this.#isStopped ? 0 : this.#runSlice(SLICE_MS * scaleAt(pressure()), step);
    });
    this.#lastSlice = slice.catch(() => {});
    return slice;
  }

  #runSlice(lengthMs: number, step: () => boolean): number {
    const { clock } = this.#dependencies;
    const beganMs = clock.monotonicMs();
    while (step() && clock.monotonicMs() - beganMs < lengthMs);
    this.#sliceEndedMs = clock.monotonicMs();
    return this.#sliceEndedMs - beganMs;
  }

  /** The job under most pressure decides: it may be waiting behind the others. */
  #slicePauseMs(): number {
    const { clock, requests } = this.#dependencies;
    const nowMs = clock.monotonicMs();
    const count = requests();
    if (count !== this.#lastRequest.count) this.#lastRequest = { count, seenMs: nowMs };
    if (nowMs - this.#lastRequest.seenMs >= QUIET_MS) return 0;
    const pressure = Math.max(...this.#waiting.map((pressureOf) => pressureOf()));
    return this.#sliceEndedMs + SLICE_PAUSE_MS * pauseShareAt(pressure) - nowMs;
  }

  /** Lasts until the next iteration at least. */
  #pause(ms: number): Promise<void> {
    if (this.#isStopped) return Promise.resolve();
    const { timers } = this.#dependencies;
    return new Promise((resolve) => {
      const end = (): void => {
        cancel();
        this.#pauses.delete(end);
        resolve();
      };
      const cancel = ms >= 1 ? timers.after(ms, end) : timers.soon(end);
      this.#pauses.add(end);
    });
  }
}
