// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import { invariant } from "../../base/invariant.ts";

interface WaitingCommit {
  readonly index: number;
  readonly sinceMs: number;
  readonly passed: PromiseWithResolvers<void>;
}

/**
 * Delays a commit of the store until the WAL has its last entry, so that a crash never leaves a store
 * that is ahead of its WAL (ADR 78). That entry is fixed, so a WAL that is always behind still permits commits.
 */
export class WalBarrier {
  /** The sum of all waits that have ended. */
  waitedMs = 0;
  readonly #replica: { readonly durableIndexMax: number };
  readonly #clock: Clock;
  #waiting: WaitingCommit | undefined;
  #isClosed = false;

  constructor(replica: { readonly durableIndexMax: number }, clock: Clock) {
    this.#replica = replica;
    this.#clock = clock;
  }

  get isWaiting(): boolean {
    return this.#waiting !== undefined;
  }

  /** Undefined if the WAL has this applied entry already. Rejects if the WAL will never have it. */
  pass(index: number): Promise<void> | undefined {
    if (index <= this.#replica.durableIndexMax) return undefined;
    invariant(this.#waiting === undefined, "the store runs one commit at a time");
    const passed = Promise.withResolvers<void>();
    this.#waiting = { index, sinceMs: this.#clock.monotonicMs(), passed };
    this.check();
    return passed.promise;
  }

  /** Call this after each completed append. */
  check(): void {
    if (this.#waiting === undefined) return;
    const { index, sinceMs, passed } = this.#waiting;
    if (index <= this.#replica.durableIndexMax) passed.resolve();
    else if (this.#isClosed) passed.reject(new Error(`the WAL has stopped before entry ${index}`));
    else return;
    this.#waiting = undefined;
    this.waitedMs += this.#clock.monotonicMs() - sinceMs;
  }

  /** The member has failed, and starts no further write to the WAL. */
  close(): void {
    this.#isClosed = true;
    this.check();
  }
}
