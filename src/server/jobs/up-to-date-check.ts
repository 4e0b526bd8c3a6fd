// SPDX-License-Identifier: Apache-2.0
//
// Raft entries have no time, so a member notes when it applies them. After a stop, a pause or a partition,
// those times are too late, and the absence looks like an idle cluster. This check tells the two apart
// (ADR 79): once a linearizable read is served, the member has all entries from before the read began.

import type { Clock } from "../../base/contracts/clock.ts";
import type { Cancel, Timers } from "../../base/contracts/timers.ts";
import { LATE_MS } from "../../core/archive/index.ts";
import type { ReplicaHandle } from "../replica/index.ts";

const CHECK_MS = LATE_MS / 2;
/** Clients' reads wait for a read in flight, so regular reads take at most this share of the time. */
const READING_SHARE_MAX = 0.02;
const READ_PAUSE_MS_MAX = 10_000;

export class UpToDateCheck {
  readonly #replica: Pick<ReplicaHandle, "read" | "status">;
  readonly #clock: Clock;
  #state: "off" | "idle" | "reading" | "served" | "failed" = "off";
  /** When the last read began. All times are Unix times, which also advance while a machine is suspended. */
  #beganMs = 0;
  #pauseMs = 0;
  /** When the last served read began. */
  #provenMs = 0;
  /** When the member last was up to date, by a read or by what it knew of its leader. */
  #upToDateMs = 0;
  /** The commit index at the previous check. */
  #committedIndex = 0;

  constructor(replica: Pick<ReplicaHandle, "read" | "status">, clock: Clock) {
    this.#replica = replica;
    this.#clock = clock;
  }

  /** Undefined while the member is up to date. Otherwise a time at which it was, or 0. */
  get behindSinceMs(): number | undefined {
    return Math.abs(this.#clock.unixMs() - this.#upToDateMs) > LATE_MS ? this.#provenMs : undefined;
  }

  /** @param readsRegularly also reads without a sign of an absence, which reveals a slow link */
  start(timers: Timers, readsRegularly: boolean): Cancel {
    this.#state = "idle";
    return timers.every(CHECK_MS, () => this.#check(readsRegularly));
  }

  /** Call this after the turn's entries have got their times: a read says nothing about those. */
  endTurn(): void {
    if (this.#state === "served") {
      this.#state = "idle";
      [this.#provenMs, this.#upToDateMs] = [this.#beganMs, this.#beganMs];
      const tookMs = this.#clock.unixMs() - this.#beganMs;
      this.#pauseMs = Math.min(tookMs / READING_SHARE_MAX, READ_PAUSE_MS_MAX);
    }
    if (this.#state === "idle" && this.behindSinceMs !== undefined) this.#read();
  }

  #check(readsRegularly: boolean): void {
    const { leader, appliedIndex, committedIndex } = this.#replica.status();
    const follows = leader !== 0n && appliedIndex >= this.#committedIndex;
    this.#committedIndex = committedIndex;
    if (this.#state === "reading" || this.#state === "served") return;
    const nowMs = this.#clock.unixMs();
    const isDue = readsRegularly && Math.abs(nowMs - this.#beganMs) >= this.#pauseMs;
    if (isDue || !follows || this.#state === "failed" || this.behindSinceMs !== undefined)
      this.#read();
    else this.#upToDateMs = nowMs;
  }

  #read(): void {
    if (this.#replica.status().leader === 0n) return;
    this.#state = "reading";
    this.#beganMs = Math.floor(this.#clock.unixMs());
    const end = (state: "served" | "failed") => (): void => {
      this.#state = state;
    };
    this.#replica.read({ serve: end("served"), unserved: end("failed") });
  }
}
