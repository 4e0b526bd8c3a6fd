// SPDX-License-Identifier: Apache-2.0

import { REOPEN_MS, REOPEN_ROUNDS, UNDELAYED_CALLS_MAX } from "./limits.ts";

/**
 * A rejection makes a round robin skip this member, so under an even load it always rests just before
 * it, and a stream that has ended would come here again. Rejections wait until the stream is open.
 * If it comes here all the same, a few do not wait, so that the round robin is elsewhere the next time.
 */
export class StreamWait {
  #ended = 0;
  #endedMs = -Infinity;
  #undelayedCalls = 0;

  onStreamEnded(nowMs: number): void {
    this.#endedMs = nowMs;
    this.#undelayedCalls = this.#ended++ % (UNDELAYED_CALLS_MAX + 1);
  }

  /** The end of the current round of waiting; 0 after the last. */
  untilMs(nowMs: number): number {
    const round = 1 + Math.floor((nowMs - this.#endedMs) / REOPEN_MS);
    return round <= REOPEN_ROUNDS ? this.#endedMs + round * REOPEN_MS : 0;
  }

  /** Whether the next rejection is one of those that do not wait. */
  takeExemption(): boolean {
    return this.#undelayedCalls-- > 0;
  }
}
