// SPDX-License-Identifier: Apache-2.0

import { createHistogram } from "node:perf_hooks";
import type { Clock } from "../../base/contracts/clock.ts";
import type { Timers } from "../../base/contracts/timers.ts";
import { SHARED_INTERVAL_MS } from "../../platform/shared-intervals.ts";
import type { MetricRegistry } from "./metrics.ts";

/** The part of Node's delay histogram that is used, in nanoseconds. */
export interface DelayHistogram {
  percentile(percent: number): number;
  reset(): void;
}

/** Sampling needs no wake-up of its own. A stall of half this time is noticed every other time. */
const RESOLUTION_MS = SHARED_INTERVAL_MS;
/** A measurement window ends with the first scrape after this time. */
const WINDOW_MS = 60_000;
const QUANTILES: readonly string[] = ["0.5", "0.9", "0.99", "1"];

type Delays = readonly { readonly quantile: string; readonly seconds: number }[];

/**
 * The delay of the event loop, which every request experiences in addition to its own work. Shows
 * the last complete window or, before that, the measurements so far.
 */
export class EventLoopDelay {
  readonly #clock: Clock;
  readonly #histogram: DelayHistogram;
  readonly #disable: () => void;
  #windowStartMs: number;
  #lastWindow: Delays | undefined;

  constructor(clock: Clock, timers: Timers, histogram?: DelayHistogram) {
    this.#clock = clock;
    this.#windowStartMs = clock.monotonicMs();
    if (histogram !== undefined) {
      this.#histogram = histogram;
      this.#disable = () => {};
      return;
    }
    const samples = createHistogram();
    this.#histogram = samples;
    this.#disable = timers.every(RESOLUTION_MS, () => samples.recordDelta());
  }

  collect(registry: MetricRegistry): void {
    registry.collectEach("etcdx_event_loop_delay_seconds", (emit) => {
      for (const { quantile, seconds } of this.#read()) emit(seconds, quantile);
    });
  }

  /** Stops measuring. */
  stop(): void {
    this.#disable();
  }

  #read(): Delays {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#windowStartMs >= WINDOW_MS) {
      this.#lastWindow = this.#current();
      this.#windowStartMs = nowMs;
      this.#histogram.reset();
    }
    return this.#lastWindow ?? this.#current();
  }

  /** Node records the time between two samples, including the interval. */
  #current(): Delays {
    return QUANTILES.map((quantile) => {
      const nanoseconds = this.#histogram.percentile(Number(quantile) * 100);
      return { quantile, seconds: Math.max(0, nanoseconds - RESOLUTION_MS * 1e6) / 1e9 };
    });
  }
}
