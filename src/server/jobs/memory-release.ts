// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import type { Random } from "../../base/contracts/random.ts";
import type { Cancel, Timers } from "../../base/contracts/timers.ts";

const LOOK_GAP_MS = 100;
const LIGHT_LOOK_GAP_MS = 500;
/** From this share of the limit on, garbage is collected without waiting for V8. */
const PRESSURE_SHARE = 0.6;
/** A further forced collection needs memory that has grown by this share of the limit since the last one. */
const GROWTH_SHARE = 0.05;
/** Such collections take at most one part in this many of the time. */
const TIME_PARTS = 10;
/** Load is heavy from this number of requests per second on. */
const HEAVY_RATE_MIN = 1000;
/** So many written bytes count as a further request. */
const BYTES_PER_REQUEST = 4096;
/** Heavy load has ended after this time below that rate. */
const HEAVY_MS = 5000;
/** Under light load, the allocator is trimmed after this growth, but not more often than this. */
const TRIM = { bytes: 8 * 1024 * 1024, gapMs: 10_000 };
/** The longest time between trims under light load: memory that is freed, as by closed connections, shows no growth. */
const TRIM_GAP_MS_MAX = 60_000;
/**
 * Under light load, threads may collect after one to two times this. It is random, so that members differ.
 * V8 begins 10 to 20 s later, so the collections are less than the 100 s apart after which its memory reducer runs.
 */
const INCREMENTAL_GAP_MS = 40_000;
/**
 * Requests per second in that time. With fewer, a member is hardly in use, and a collection costs more than its optimized code saves.
 * With more, V8 collects often enough, and more collections only delay reads.
 */
const INCREMENTAL_RATE = { min: 10, max: 200 };
/** Below this share of one CPU, a larger young generation would only take memory. Over this time, an ordinary list stays below it. */
const LIGHT_CPU = { share: 0.3, ms: 5000 };

/** Many requests, or a few that take much CPU time, are "medium". */
export type Load = "light" | "medium";

export interface MemoryReleaseOptions {
  readonly limitBytes: number;
  /** Undefined if the system does not report it. */
  readonly usedBytes: () => number | undefined;
  /** Increases with every request. */
  readonly requests: () => number;
  readonly writtenBytes: () => number;
  /** The CPU time of all threads so far, and the main thread's busy time, which includes throttling. */
  readonly busyMs: () => readonly number[];
  /** Called at each change of the load, and every few seconds. At the start it is medium. */
  readonly onLoad: (load: Load) => void;
  /** False if the heap is too large to be collected now. */
  readonly collect: () => boolean;
  /** Lets each thread collect in steps, if that is due. */
  readonly collectIncrementally: (isInUse: boolean) => void;
  /** Returns free memory to the system. */
  readonly trim: () => void;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
}

/**
 * Collects garbage when memory nears its limit, since V8 knows neither the limit nor what other threads
 * use. Under light load, collects it incrementally, and returns the allocator's free memory.
 */
export class MemoryRelease {
  readonly #options: MemoryReleaseOptions;
  #cancel: Cancel | undefined;
  #requests: number;
  #lookedMs: number;
  #loadedMs = Number.NEGATIVE_INFINITY;
  #cpu: { readonly atMs: number; readonly ms: readonly number[]; readonly isBusy: boolean };
  #load: Load = "medium";
  #pausedUntilMs = 0;
  /** The least memory since the last collection. */
  #afterPressure: number;
  /** The least memory since the last trim. */
  #afterTrim = 0;
  #trimmedMs: number;
  /** When threads may collect next, and the requests before the time until then. */
  #incremental: { readonly atMs: number; readonly gapMs: number; readonly requests: number };

  constructor(options: MemoryReleaseOptions) {
    this.#options = options;
    this.#requests = this.#requestsSoFar();
    this.#lookedMs = options.clock.monotonicMs();
    this.#cpu = { atMs: this.#lookedMs, ms: options.busyMs(), isBusy: true };
    this.#trimmedMs = this.#lookedMs;
    this.#incremental = this.#nextIncremental(this.#lookedMs);
    const used = options.usedBytes();
    this.#afterPressure = used ?? 0;
    if (used !== undefined) this.#cancel = options.timers.after(LOOK_GAP_MS, this.#look);
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }

  readonly #look = (): void => {
    const { limitBytes, usedBytes, clock, timers } = this.#options;
    const nowMs = clock.monotonicMs();
    const used = usedBytes() ?? 0;
    this.#measureLoad(nowMs);
    this.#afterPressure = Math.min(this.#afterPressure, used);
    this.#afterTrim = Math.min(this.#afterTrim, used);
    const isHeavy = nowMs - this.#loadedMs < HEAVY_MS;
    this.#reportLoad(nowMs, isHeavy);
    const isNearLimit = used >= PRESSURE_SHARE * limitBytes;
    const hasGrown = used - this.#afterPressure >= GROWTH_SHARE * limitBytes;
    this.#cancel = timers.after(
      isHeavy || isNearLimit ? LOOK_GAP_MS : LIGHT_LOOK_GAP_MS,
      this.#look,
    );
    if (nowMs < this.#pausedUntilMs) return;
    if (isNearLimit && hasGrown && this.#collect()) return;
    if (!isHeavy) this.#trim(nowMs, used);
    const { atMs, gapMs, requests } = this.#incremental;
    if (nowMs < atMs) return;
    // Also under heavy load, or all members would collect when that ends.
    this.#incremental = this.#nextIncremental(nowMs);
    const rate = (1000 * (this.#incremental.requests - requests)) / gapMs;
    if (isHeavy || rate > INCREMENTAL_RATE.max) return;
    this.#options.collectIncrementally(rate >= INCREMENTAL_RATE.min);
  };

  #nextIncremental(nowMs: number) {
    const gapMs = INCREMENTAL_GAP_MS + this.#options.random.intBelow(INCREMENTAL_GAP_MS);
    return { atMs: nowMs + gapMs, gapMs, requests: this.#requestsSoFar() };
  }

  #trim(nowMs: number, used: number): void {
    const gapMs = used - this.#afterTrim >= TRIM.bytes ? TRIM.gapMs : TRIM_GAP_MS_MAX;
    if (nowMs - this.#trimmedMs < gapMs) return;
    this.#trimmedMs = nowMs;
    this.#options.trim();
    this.#afterTrim = this.#options.usedBytes() ?? 0;
  }

  #requestsSoFar(): number {
    return this.#options.requests() + this.#options.writtenBytes() / BYTES_PER_REQUEST;
  }

  /** A second's worth of requests shows heavy load before that second has ended. */
  #measureLoad(nowMs: number): void {
    const requests = this.#requestsSoFar();
    const seconds = (nowMs - this.#lookedMs) / 1000;
    const isHeavy = requests - this.#requests >= HEAVY_RATE_MIN * Math.max(seconds, 1);
    if (isHeavy) this.#loadedMs = nowMs;
    if (!isHeavy && seconds < 1) return;
    this.#requests = requests;
    this.#lookedMs = nowMs;
  }

  /** Requests show a burst at once, but a few lists can keep a member busy too. So both measures count. */
  #reportLoad(nowMs: number, isHeavy: boolean): void {
    const before = this.#cpu;
    if (nowMs - before.atMs >= LIGHT_CPU.ms) {
      const ms = this.#options.busyMs();
      const lightMs = LIGHT_CPU.share * (nowMs - before.atMs);
      const isBusy = ms.some((each, at) => each - (before.ms[at] ?? 0) >= lightMs);
      this.#cpu = { atMs: nowMs, ms, isBusy };
    }
    const load: Load = isHeavy || this.#cpu.isBusy ? "medium" : "light";
    if (load !== this.#load || this.#cpu !== before) this.#options.onLoad(load);
    this.#load = load;
  }

  #collect(): boolean {
    const { clock, collect, usedBytes } = this.#options;
    const beganMs = clock.monotonicMs();
    if (!collect()) return false;
    this.#pausedUntilMs = beganMs + TIME_PARTS * (clock.monotonicMs() - beganMs);
    this.#afterPressure = usedBytes() ?? 0;
    return true;
  }
}
