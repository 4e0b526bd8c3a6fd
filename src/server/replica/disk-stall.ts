// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { durationText } from "../../base/duration-text.ts";

const CALLER = "replica/disk-stall.ts";
/** A write that takes longer is worth a word; etcd warns of such syncs afterwards. */
const STALL_MS = 1000;

/** Reports a stalled WAL write, while it lasts and afterwards. */
export class DiskStall {
  readonly #waitsForMs: () => number;
  readonly #clock: Clock;
  readonly #logger: Logger;
  #toldSinceMs: number | undefined;

  constructor(waitsForMs: () => number, clock: Clock, logger: Logger) {
    this.#waitsForMs = waitsForMs;
    this.#clock = clock;
    this.#logger = logger;
  }

  /** For how long a write has been in progress, in milliseconds; 0 without one. */
  get waitsForMs(): number {
    return this.#waitsForMs();
  }

  /** What is wrong and since when; undefined while the disk responds. */
  get cause(): string | undefined {
    const waitsMs = this.#waitsForMs();
    if (waitsMs < STALL_MS) return undefined;
    const since = new Date(this.#clock.unixMs() - waitsMs).toISOString();
    return `the disk has not finished a write to the WAL since ${since} (${durationText(waitsMs)})`;
  }

  /** Call this with every tick: logs the beginning and the end of a stall once. */
  check(): void {
    const { cause } = this;
    const nowMs = this.#clock.monotonicMs();
    if (cause !== undefined) {
      if (this.#toldSinceMs !== undefined) return;
      this.#toldSinceMs = nowMs - this.#waitsForMs();
      this.#logger.log("warn", CALLER, cause, {
        effect: "writes wait; reads and heartbeats continue",
        fix: "check the disk of the data directory, and what else writes to it",
      });
    } else if (this.#toldSinceMs !== undefined) {
      const took = durationText(nowMs - this.#toldSinceMs);
      this.#toldSinceMs = undefined;
      this.#logger.log("warn", CALLER, "the disk has finished the write to the WAL", { took });
    }
  }
}
