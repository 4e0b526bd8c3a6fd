// SPDX-License-Identifier: Apache-2.0

import {
  ADMITTED_MS,
  HAS_OTHERS_MS,
  REOPEN_MS,
  REOPEN_ROUNDS,
  TIME_LEFT_MS_MIN,
  UNDELAYED_CALLS_MAX,
} from "./limits.ts";
import { type Attempt, Sample } from "./sample.ts";

/** Admit the call, or reject it after so many milliseconds. */
export type Verdict = "admit" | number;

const timeLeftMs = ({ deadlineMs = Infinity, atMs }: Attempt): number => deadlineMs - atMs;

/** What a member that redirects has learned about one connection. */
export class RedirectedConnection {
  #sample: Sample | undefined;
  #admittedUntilMs = 0;
  #hasOthersUntilMs = 0;
  readonly #streams = { ended: 0, endedMs: -Infinity, undelayedCalls: 0 };

  /** `keepsReturning`: the call has returned too often, on whichever connections. */
  decide(attempt: Attempt, keepsReturning: boolean): Verdict {
    if (attempt.atMs < this.#admittedUntilMs) return "admit";
    if (timeLeftMs(attempt) < TIME_LEFT_MS_MIN.usually) return this.#decideLate(attempt);
    this.#expireSample(attempt.atMs);
    if (this.#sample?.follow(attempt)) return this.#decideReturned(this.#sample, attempt);
    if (keepsReturning) return "admit";
    const delayMs = this.#takeDelayMs(attempt);
    this.#sample ??= new Sample(attempt, delayMs);
    return delayMs;
  }

  /**
   * A rejection makes the client's round robin skip this member, so under an even load it always rests
   * just before it, and a stream that has ended would come here again. Rejections wait until it is open.
   * If it comes here all the same, a few do not wait, so that the round robin is elsewhere the next time.
   */
  onStreamEnded(nowMs: number): void {
    const streams = this.#streams;
    streams.endedMs = nowMs;
    streams.undelayedCalls = streams.ended++ % (UNDELAYED_CALLS_MAX + 1);
  }

  #decideLate(attempt: Attempt): Verdict {
    // A sample that ends here must not seem to have left.
    if (attempt.key === this.#sample?.key) this.#sample = undefined;
    const hasOthers = attempt.atMs < this.#hasOthersUntilMs;
    return hasOthers && timeLeftMs(attempt) > TIME_LEFT_MS_MIN.withOthers ? 0 : "admit";
  }

  #expireSample(nowMs: number): void {
    if (!this.#sample?.hasLeft(nowMs)) return;
    this.#sample = undefined;
    this.#hasOthersUntilMs = nowMs + HAS_OTHERS_MS;
  }

  #decideReturned(sample: Sample, { atMs }: Attempt): Verdict {
    if (!sample.keepsReturning && !sample.hasReturnedForLong) return 0;
    this.#sample = undefined;
    this.#admittedUntilMs = atMs + ADMITTED_MS;
    return "admit";
  }

  /** The end of the current round of waiting for a stream; 0 after the last. */
  #reopenedMs(nowMs: number): number {
    const { endedMs } = this.#streams;
    const round = 1 + Math.floor((nowMs - endedMs) / REOPEN_MS);
    return round <= REOPEN_ROUNDS ? endedMs + round * REOPEN_MS : 0;
  }

  #takeDelayMs(attempt: Attempt): number {
    const untilMs = Math.max(
      this.#reopenedMs(attempt.atMs),
      this.#sample?.slowsUntilMs(attempt) ?? 0,
    );
    const delayMs = untilMs - attempt.atMs;
    if (delayMs <= 0 || delayMs > timeLeftMs(attempt) - TIME_LEFT_MS_MIN.usually) return 0;
    return this.#streams.undelayedCalls-- > 0 ? 0 : delayMs;
  }
}
