// SPDX-License-Identifier: Apache-2.0

import type { Logger } from "../../base/contracts/logger.ts";
import type { Random } from "../../base/contracts/random.ts";
import type { Cancel, Timers } from "../../base/contracts/timers.ts";
import { errorText } from "../../base/error-text.ts";
import { canOthersServe, type RepairView, repairStep } from "../../core/startup/index.ts";

const CALLER = "jobs/store-repair.ts";
/** Between two decisions, plus as much at random: two corrupt members must not stop together. */
const PAUSE_MS = 1000;
/** A transfer that fails blocks writes for an election timeout, so it is repeated seldom. */
const FAILED_TRANSFER_PAUSE_MS = 60_000;

export interface StoreRepairOptions {
  /** Undefined once a snapshot has replaced the store, or the corrupt page is free. */
  readonly finding: () => Error | undefined;
  /** An I/O error is no proof of corruption: it continues the surveys, but causes no repair. */
  readonly hasDiskError: () => boolean;
  readonly ended: () => void;
  /** Called after each survey. */
  readonly surveyed: (canOthersServe: boolean) => void;
  readonly survey: () => Promise<RepairView>;
  readonly transferLeader: (to: bigint) => Promise<boolean>;
  readonly stopMember: (finding: Error) => void;
  readonly random: Random;
  readonly timers: Timers;
  readonly logger: Logger;
}

/** Carries out `repairStep` for as long as the member serves with a corrupt store. */
export class StoreRepair {
  readonly #options: StoreRepairOptions;
  #state: "idle" | "active" | "stopped" = "idle";
  #cancel: Cancel = () => {};
  #loggedReason = "";

  constructor(options: StoreRepairOptions) {
    this.#options = options;
  }

  begin(): void {
    if (this.#state !== "idle") return;
    this.#state = "active";
    this.#schedule(PAUSE_MS);
  }

  stop(): void {
    this.#state = "stopped";
    this.#cancel();
  }

  #schedule(pauseMs: number): void {
    const { timers, random, logger } = this.#options;
    if (this.#state !== "active") return;
    this.#cancel = timers.after(pauseMs + random.intBelow(PAUSE_MS), () => {
      this.#step().then(
        (nextMs) => this.#schedule(nextMs),
        (error: unknown) => {
          const text = "failed to decide about the repair of the store";
          logger.log("warn", CALLER, text, { error: errorText(error) });
          this.#schedule(FAILED_TRANSFER_PAUSE_MS);
        },
      );
    });
  }

  /** Resolves with the pause before the next step. */
  async #step(): Promise<number> {
    const { survey, transferLeader, stopMember, random, logger } = this.#options;
    const view = await survey();
    const step = repairStep(view);
    const finding = this.#options.finding();
    if (this.#state !== "active") return 0;
    const hasDiskError = this.#options.hasDiskError();
    this.#options.surveyed((finding !== undefined || hasDiskError) && canOthersServe(view));
    if (finding === undefined) {
      if (hasDiskError) return PAUSE_MS;
      this.#state = "idle";
      this.#loggedReason = "";
      this.#options.ended();
    } else if (step.kind === "stop") {
      this.stop();
      stopMember(finding);
    } else if (step.kind === "transfer") {
      const to = step.candidates[random.intBelow(step.candidates.length)] as bigint;
      const fields = { "transferee-member-id": to.toString(16) };
      logger.log("warn", CALLER, "transferring the leadership, since the store is corrupt", fields);
      if (!(await transferLeader(to))) return FAILED_TRANSFER_PAUSE_MS;
    } else if (step.reason !== this.#loggedReason) {
      this.#loggedReason = step.reason;
      const text = "the store stays corrupt; requests that need the corrupt data fail";
      logger.log("error", CALLER, text, { reason: step.reason });
    }
    return PAUSE_MS;
  }
}
