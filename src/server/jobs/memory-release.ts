// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import type { Cancel, Timers } from "../../base/contracts/timers.ts";

const LOOK_GAP_MS = 100;
const IDLE_LOOK_GAP_MS = 500;
/** From this share of the limit on, garbage is collected without waiting for V8. */
const PRESSURE_SHARE = 0.6;
/** But only after the memory has grown by this share since the last time. */
const GROWTH_SHARE = 0.05;
/** Such collections take at most one part in this many of the time. */
const TIME_PARTS = 10;
/** Load has ended after this time with few requests. */
const QUIET_MS = 10_000;
/** Few requests, per second: probes and lease holders never stop. */
const QUIET_RATE_MAX = 50;
/** Less growth than this is not worth a collection when load has ended. */
const RELEASE_BYTES_MIN = 32 * 1024 * 1024;
/** The same under steady light load, whose ordinary garbage must not cause regular pauses. */
const STEADY_RELEASE_BYTES_MIN = 128 * 1024 * 1024;

export interface MemoryReleaseOptions {
  readonly limitBytes: number;
  /** Undefined if the system does not report it. */
  readonly usedBytes: () => number | undefined;
  /** Increases with every request. */
  readonly requests: () => number;
  /** False if the heap is too large to be collected now. */
  readonly collect: (shrinks: boolean) => boolean;
  /** Writes everything in the write buffer to the store. */
  readonly flush: () => Promise<void>;
  readonly clock: Clock;
  readonly timers: Timers;
}

/**
 * Collects garbage when memory nears its limit, and gives memory back when load has ended. V8 knows
 * neither the limit nor what other threads use, and an idle heap is not collected.
 */
export class MemoryRelease {
  readonly #options: MemoryReleaseOptions;
  #cancel: Cancel | undefined;
  #requests: number;
  #lookedMs: number;
  #loadedMs: number;
  #wasLoaded = false;
  #pausedUntilMs = 0;
  /** The least memory since the last collection of each kind. */
  #afterPressure: number;
  #afterRelease: number;

  constructor(options: MemoryReleaseOptions) {
    this.#options = options;
    this.#requests = options.requests();
    this.#lookedMs = options.clock.monotonicMs();
    this.#loadedMs = this.#lookedMs;
    const used = options.usedBytes();
    this.#afterPressure = used ?? 0;
    this.#afterRelease = used ?? 0;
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
    const requests = this.#options.requests();
    if (nowMs - this.#lookedMs >= 1000) {
      const rate = (1000 * (requests - this.#requests)) / (nowMs - this.#lookedMs);
      if (rate > QUIET_RATE_MAX) {
        this.#loadedMs = nowMs;
        this.#wasLoaded = true;
      }
      this.#requests = requests;
      this.#lookedMs = nowMs;
    }
    this.#afterPressure = Math.min(this.#afterPressure, used);
    this.#afterRelease = Math.min(this.#afterRelease, used);
    const isQuiet = nowMs - this.#loadedMs >= QUIET_MS;
    const isNearLimit = used >= PRESSURE_SHARE * limitBytes;
    const hasGrown = used - this.#afterPressure >= GROWTH_SHARE * limitBytes;
    this.#cancel = timers.after(
      isQuiet && !isNearLimit ? IDLE_LOOK_GAP_MS : LOOK_GAP_MS,
      this.#look,
    );
    if (nowMs < this.#pausedUntilMs) return;
    const releaseBytes = this.#wasLoaded ? RELEASE_BYTES_MIN : STEADY_RELEASE_BYTES_MIN;
    if (isNearLimit && hasGrown) this.#collect(false);
    else if (isQuiet && used - this.#afterRelease >= releaseBytes) this.#release(nowMs);
  };

  #collect(shrinks: boolean): void {
    const { clock, collect, usedBytes } = this.#options;
    const beganMs = clock.monotonicMs();
    if (!collect(shrinks)) return;
    this.#pausedUntilMs = beganMs + TIME_PARTS * (clock.monotonicMs() - beganMs);
    this.#afterPressure = usedBytes() ?? 0;
    if (!shrinks) return;
    this.#afterRelease = this.#afterPressure;
    this.#wasLoaded = false;
  }

  #release(nowMs: number): void {
    // Few but large requests can cause this growth again: repeat at most once per quiet period.
    this.#loadedMs = nowMs;
    const collect = (): void => {
      if (this.#cancel !== undefined) this.#collect(true);
    };
    // A failed commit is handled elsewhere, and stops the member.
    this.#options.flush().then(collect, () => {});
  }
}
