// SPDX-License-Identifier: Apache-2.0

/** A rate per second, with a burst of one second. It may be overdrawn, and then has to refill. */
export class TokenBucket {
  readonly #perMs: number;
  readonly #tokensMax: number;
  #tokens: number;
  #atMs: number;

  constructor(perSecond: number, nowMs: number) {
    this.#perMs = perSecond / 1000;
    this.#tokensMax = Math.max(perSecond, 1);
    this.#tokens = this.#tokensMax;
    this.#atMs = nowMs;
  }

  /** The time until it has a whole token; 0 if it has one now. */
  waitMs(nowMs: number): number {
    this.#refill(nowMs);
    return this.#tokens >= 1 ? 0 : (1 - this.#tokens) / this.#perMs;
  }

  take(tokens: number, nowMs: number): void {
    this.#refill(nowMs);
    this.#tokens -= tokens;
  }

  #refill(nowMs: number): void {
    if (nowMs <= this.#atMs) return;
    this.#tokens = Math.min(this.#tokens + (nowMs - this.#atMs) * this.#perMs, this.#tokensMax);
    this.#atMs = nowMs;
  }
}
