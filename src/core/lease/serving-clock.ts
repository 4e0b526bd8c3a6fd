// SPDX-License-Identifier: Apache-2.0

/** Ticks without a call after which the member counts as blocked. */
const BLOCKED_TICKS = 3;
/** The share of time that counts while renewals wait. It is not zero, so that every lease ends. */
const WAITING_RATE = 0.1;

/** Measures the time in which a leader could not serve renewals. */
export class ServingClock {
  /** The sum of that time, in milliseconds. */
  lostMs = 0;
  /** Whether renewals have arrived that the leader cannot serve. */
  areRenewalsWaiting = false;
  /** Whether the leader sends no heartbeats, so that it can neither renew nor revoke a lease. */
  isSilent = false;
  readonly #tickMs: number;
  #seenMs = Number.NaN;

  constructor(tickMs: number) {
    this.#tickMs = tickMs;
  }

  /** The monotonic time of the latest `observe`, without the lost time. It never decreases. */
  get servedMs(): number {
    return this.#seenMs - this.lostMs;
  }

  /** The member is running. A block of any length counts as one tick. */
  observe(nowMs: number): void {
    const gapMs = nowMs - this.#seenMs;
    // Entries carry the time at which their slice began, which may be older.
    if (gapMs < 0) return;
    if (gapMs > BLOCKED_TICKS * this.#tickMs) this.lostMs += gapMs - this.#tickMs;
    else if (this.isSilent && gapMs > 0) this.lostMs += gapMs;
    else if (this.areRenewalsWaiting && gapMs > 0) this.lostMs += gapMs * (1 - WAITING_RATE);
    this.#seenMs = nowMs;
  }
}
