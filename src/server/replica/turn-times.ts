// SPDX-License-Identifier: Apache-2.0

/** The role of a member. */
export type Role = "alone" | "leader" | "follower";

/** Times of an iteration, future or past; NaN for events that have not happened. */
export interface Turn {
  beganMs: number;
  /** Its log entries are on this member's disk. */
  durableMs: number;
}

/**
 * Times of the loop's events that requests wait for. They are recorded once per event-loop iteration, for all of
 * its requests: each request refers to its iteration, which is read only if the response was slow.
 */
export class TurnTimes {
  /** The iteration that will handle newly arrived requests. */
  upcoming: Turn = newTurn();
  /** The start of the current iteration. */
  beganMs = 0;
  /** When it started to respond, after applying entries. */
  answersMs = 0;
  /** Since when the current leader is known. */
  leaderSinceMs = 0;
  #current: Turn = this.upcoming;
  readonly #appending: Turn[] = [];

  begin(nowMs: number): void {
    this.#current = this.upcoming;
    this.#current.beganMs = nowMs;
    this.beganMs = nowMs;
    this.upcoming = newTurn();
  }

  /** An append of this iteration was passed to the log. */
  appending(): void {
    this.#appending.push(this.#current);
  }

  /** The oldest pending append is durable. */
  appended(nowMs: number): void {
    const turn = this.#appending.shift();
    if (turn !== undefined) turn.durableMs = nowMs;
  }
}

function newTurn(): Turn {
  return { beganMs: Number.NaN, durableMs: Number.NaN };
}
