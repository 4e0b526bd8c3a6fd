// SPDX-License-Identifier: Apache-2.0
//
// A client does not say whether it has other endpoints. One that has none repeats a rejected call here
// every 25 ms, and fails after 100 attempts, where it would have waited for much longer. So the member
// follows one rejected call of each connection, its *sample*. If the sample keeps returning, the
// connection has no better member.
//
// A returning call has the same bytes and deadline, and at least one backoff less time left. Calls that only
// look like that, such as a fast loop of equal calls without deadlines, are admitted, and wait as in etcd.

import {
  BACKOFF_MS,
  DEADLINE_TOLERANCE_MS,
  LONG_SAMPLE,
  RETURN_MS_MAX,
  RETURNS_MAX,
  SLOWED,
} from "./limits.ts";

/** One arrival of a unary call. Times are monotonic. */
export interface Attempt {
  /** A checksum of the method and the request. */
  readonly key: number;
  readonly deadlineMs: number | undefined;
  readonly atMs: number;
}

/** Without a deadline, only the difference between two results has a meaning. */
const leftMsOf = ({ deadlineMs = 0, atMs }: Attempt): number => deadlineMs - atMs;

const looksEqual = (one: Attempt, other: Attempt): boolean =>
  one.key === other.key &&
  Math.abs((one.deadlineMs ?? 0) - (other.deadlineMs ?? 0)) <= DEADLINE_TOLERANCE_MS;

/** A rejected call, and how often it has returned. */
export class Sample {
  /** For how long the rejection of the first attempt was delayed. */
  readonly #delayMs: number;
  readonly #first: Attempt;
  #last: Attempt;
  #returns = 0;

  constructor(first: Attempt, delayMs: number) {
    this.#delayMs = delayMs;
    this.#first = first;
    this.#last = first;
  }

  get key(): number {
    return this.#first.key;
  }

  get keepsReturning(): boolean {
    return this.#returns >= RETURNS_MAX;
  }

  get hasReturnedForLong(): boolean {
    const [first, last] = [this.#first, this.#last];
    if (last.deadlineMs === undefined || this.#returns < LONG_SAMPLE.returns) return false;
    return last.atMs - first.atMs >= LONG_SAMPLE.ms;
  }

  hasLeft(nowMs: number): boolean {
    const { deadlineMs, atMs } = this.#last;
    const rejectedMs = atMs + (this.#returns === 0 ? this.#delayMs : 0);
    return (
      nowMs > rejectedMs + RETURN_MS_MAX[deadlineMs === undefined ? "without" : "withDeadline"]
    );
  }

  /** Older calls are not slowed: if all members redirect, the oldest of their samples must get through. */
  slowsUntilMs({ deadlineMs = 0 }: Attempt): number {
    const slows = this.#returns >= SLOWED.afterReturns && deadlineMs > (this.#last.deadlineMs ?? 0);
    return slows ? this.#last.atMs + SLOWED.byMs : 0;
  }

  /** Returns whether the attempt is one of this call, and counts it if it follows a backoff. */
  follow(attempt: Attempt): boolean {
    const spentMs = leftMsOf(this.#last) - leftMsOf(attempt);
    if (!looksEqual(attempt, this.#first) || spentMs <= 0) return false;
    // With several endpoints, only some attempts follow a backoff.
    if (spentMs < BACKOFF_MS) return attempt.atMs - this.#last.atMs < 2 * BACKOFF_MS;
    this.#returns++;
    this.#last = attempt;
    return true;
  }
}
