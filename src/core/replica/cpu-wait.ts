// SPDX-License-Identifier: Apache-2.0

import type { CpuTimes } from "../../base/contracts/clock.ts";

/** A wait of one second for this much CPU time means that the thread gets 4 % of a CPU. */
const WORK_MS = 40;
/** A short election timeout must not make an ordinary CPU limit count as starvation. */
const STARVED_MS_MIN = 1000;
/** A member is short of CPU time from this share of the wait on at which it would be starved. */
const SHORT_SHARE = 0.3;
/** The wait covers this many times that of a starved member, so that an idle one's short waits do not add up. */
const WINDOW_FACTOR = 3;

/** Judges how long the main thread has waited for a CPU during its latest work (ADR 41). */
export class CpuWait {
  readonly #tickMs: number;
  readonly #starvedMs: number;
  readonly #samples: CpuTimes[] = [];
  #waitMs = 0;
  /** It follows the wait by one tick at most, so that the others can report their waits first. */
  #countedMs = 0;
  #shortForMs = 0;

  constructor(tickMs: number, timeoutMs: number) {
    this.#tickMs = tickMs;
    this.#starvedMs = Math.max(timeoutMs, STARVED_MS_MIN);
  }

  tick(now: CpuTimes): void {
    const [samples, windowMs] = [this.#samples, WINDOW_FACTOR * this.#starvedMs];
    if (samples.push(now) > windowMs / this.#tickMs + 1) samples.shift();
    const since = samples.find(({ ranMs }) => now.ranMs - ranMs <= WORK_MS) ?? now;
    const waitMs = now.waitedMs - since.waitedMs;
    this.#waitMs = waitMs;
    this.#countedMs = Math.min(this.#countedMs + this.#tickMs, waitMs);
    const shortForMs = waitMs >= SHORT_SHARE * this.#starvedMs ? windowMs : 0;
    this.#shortForMs = Math.max(this.#shortForMs - this.#tickMs, shortForMs);
  }

  get isStarved(): boolean {
    return this.#waitMs >= this.#starvedMs;
  }

  get mayHandOver(): boolean {
    return this.#countedMs >= this.#starvedMs;
  }

  /** Whether a starved leader cannot expect this member to be better off. */
  get isShort(): boolean {
    return this.#shortForMs > 0;
  }

  /** The same work may starve its successor, and each transfer renews all leases. So this lasts until a restart. */
  handedOver(): void {
    this.#shortForMs = Number.POSITIVE_INFINITY;
  }
}
