// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";

/** The part of a lease's time that its holder counts on; the rest is for clocks that differ. */
const SAFE_PART = 0.9;

interface Moment {
  readonly monotonicMs: number;
  readonly unixMs: number;
}

/**
 * Until when a lease surely exists. Both clocks have to agree: one may stand still while the machine
 * sleeps, the other one may jump.
 */
export class LeaseTerm {
  readonly #clock: Clock;
  #until: Moment;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#until = this.now();
  }

  now(): Moment {
    return { monotonicMs: this.#clock.monotonicMs(), unixMs: this.#clock.unixMs() };
  }

  /** @param sent when the request was sent that the cluster has responded to with this time to live */
  renew(sent: Moment, ttlSeconds: number): void {
    const ms = ttlSeconds * 1000 * SAFE_PART;
    this.#until = { monotonicMs: sent.monotonicMs + ms, unixMs: sent.unixMs + ms };
  }

  /** 0 or less if the lease may have expired. */
  get restMs(): number {
    const { monotonicMs, unixMs } = this.now();
    return Math.min(this.#until.monotonicMs - monotonicMs, this.#until.unixMs - unixMs);
  }
}
