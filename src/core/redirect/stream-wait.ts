// SPDX-License-Identifier: Apache-2.0

import {
  KEEP_ALIVE_DELAYS_MS,
  KEEP_ALIVES_PER_ADMISSION,
  REOPEN_MS,
  REOPEN_ROUNDS,
  UNDELAYED_CALLS_MAX,
} from "./limits.ts";

/**
 * Keeps a stream that this member has ended from coming back to it.
 *
 * The Go client sends each call to its next endpoint in turn: A, B, C, A, and so on. Suppose that C
 * rejects calls. The client repeats a rejected call at A immediately, so its calls end at A or B, and
 * under an even load the next turn can always be C's. A reopened stream would then go to C again.
 *
 * So after it has ended a stream, C delays its rejections, which leaves the turn with another endpoint
 * while the client reopens the stream. If the stream still comes back, a few rejections are not
 * delayed, so that the turn is elsewhere at the next attempt.
 */
export class StreamWait {
  #ended = 0;
  #endedMs = -Infinity;
  #undelayedCalls = 0;
  #keepAlives = 0;
  #admitsCall = false;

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

  /**
   * How long a new keep-alive stream waits for its handler. Not all calls can wait, and the client opens
   * the stream at a fixed interval, so the same number of calls could bring it here every time.
   */
  takeKeepAliveDelayMs(nowMs: number): number {
    if (this.untilMs(nowMs) === 0) return 0;
    const index = this.#keepAlives++ % KEEP_ALIVE_DELAYS_MS.length;
    this.#admitsCall ||= this.#keepAlives % KEEP_ALIVES_PER_ADMISSION === 0;
    return KEEP_ALIVE_DELAYS_MS[index] ?? 0;
  }

  /** Whether to admit a call that cannot wait. Nothing else shifts the round robin if such calls come in pairs. */
  takeAdmission(): boolean {
    const admitsCall = this.#admitsCall;
    this.#admitsCall = false;
    return admitsCall;
  }
}
