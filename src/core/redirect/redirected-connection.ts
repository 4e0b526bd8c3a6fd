// SPDX-License-Identifier: Apache-2.0

import { ADMITTED_MS, HAS_OTHERS_MS, TIME_LEFT_MS_MIN } from "./limits.ts";
import { type Attempt, Sample } from "./sample.ts";
import { StreamWait } from "./stream-wait.ts";

/** Admit the call, or reject it after so many milliseconds. */
export type Verdict = "admit" | number;

const timeLeftMs = ({ deadlineMs = Infinity, atMs }: Attempt): number => deadlineMs - atMs;

/** What a member that redirects has learned about one connection. */
export class RedirectedConnection {
  #sample: Sample | undefined;
  #admittedUntilMs = 0;
  #hasOthersUntilMs = 0;
  readonly streams = new StreamWait();

  decide(attempt: Attempt): Verdict {
    if (attempt.atMs < this.#admittedUntilMs) return "admit";
    if (timeLeftMs(attempt) < TIME_LEFT_MS_MIN.usually) return this.#decideLate(attempt);
    this.#expireSample(attempt.atMs);
    if (this.#sample?.follow(attempt)) return this.#decideReturned(this.#sample, attempt);
    const verdict = this.#decideDelay(attempt);
    if (verdict !== "admit") this.#sample ??= new Sample(attempt, verdict);
    return verdict;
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

  #decideDelay(attempt: Attempt): Verdict {
    const untilMs = Math.max(
      this.streams.untilMs(attempt.atMs),
      this.#sample?.slowsUntilMs(attempt) ?? 0,
    );
    const delayMs = untilMs - attempt.atMs;
    if (delayMs <= 0) return 0;
    if (delayMs > timeLeftMs(attempt) - TIME_LEFT_MS_MIN.usually)
      return this.streams.takeAdmission() ? "admit" : 0;
    return this.streams.takeExemption() ? 0 : delayMs;
  }
}
