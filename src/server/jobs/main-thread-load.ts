// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import type { Cancel, Timers } from "../../base/contracts/timers.ts";

const CALLER = "jobs/main-thread-load.ts";
const SAMPLE_MS = 10_000;
/** A minute. */
const SAMPLES = 6;
/** From this share of the time on, requests wait noticeably for the main thread. */
const BUSY_RATIO = 0.6;
/** With fewer messages for clients each second, the thread is busy with work that client threads do not take. */
const MESSAGE_RATE_MIN = 500;

export interface MainThreadLoadOptions {
  /** For how long the main thread has not waited for events, in all. */
  readonly busyMs: () => number;
  /** All messages that were sent to clients. */
  readonly messages: () => number;
  /** The client threads that CPUs and memory allow; 0 if the member has some. */
  readonly possibleThreads: number;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

/** Measures how busy the main thread is, and says once if client threads would help. */
export class MainThreadLoad {
  readonly stop: Cancel;
  readonly #options: MainThreadLoadOptions;
  readonly #samples: { readonly ratio: number; readonly messageRate: number }[] = [];
  #last: { readonly atMs: number; readonly busyMs: number; readonly messages: number };
  #hasAdvised = false;

  constructor(options: MainThreadLoadOptions) {
    this.#options = options;
    this.#last = this.#read();
    this.stop = options.timers.every(SAMPLE_MS, () => this.#sample());
  }

  /** Of the last minute. */
  get busyRatio(): number {
    return this.#samples.reduce((sum, { ratio }) => sum + ratio, 0) / (this.#samples.length || 1);
  }

  /** 0 unless clients have kept the main thread busy throughout the last minute. */
  get advisedThreads(): number {
    const busy = this.#samples.filter(
      ({ ratio, messageRate }) => ratio >= BUSY_RATIO && messageRate >= MESSAGE_RATE_MIN,
    );
    return busy.length === SAMPLES ? this.#options.possibleThreads : 0;
  }

  #read() {
    const { clock, busyMs, messages } = this.#options;
    return { atMs: clock.monotonicMs(), busyMs: busyMs(), messages: messages() };
  }

  #sample(): void {
    const [before, now] = [this.#last, this.#read()];
    this.#last = now;
    const ms = now.atMs - before.atMs;
    const ratio = Math.min((now.busyMs - before.busyMs) / ms, 1);
    this.#samples.push({ ratio, messageRate: ((now.messages - before.messages) * 1000) / ms });
    if (this.#samples.length > SAMPLES) this.#samples.shift();
    if (this.#hasAdvised || this.advisedThreads === 0) return;
    this.#hasAdvised = true;
    this.#options.logger.log(
      "warn",
      CALLER,
      "the main thread stays busy; client threads would help",
      {
        busy: `${Math.round(100 * this.busyRatio)}%`,
        fix: `restart with --client-threads=-1, which starts ${this.advisedThreads} here`,
      },
    );
  }
}
