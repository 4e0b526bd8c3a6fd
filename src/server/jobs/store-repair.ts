// SPDX-License-Identifier: Apache-2.0

import type { Logger } from "../../base/contracts/logger.ts";
import type { Random } from "../../base/contracts/random.ts";
import type { Cancel, Timers } from "../../base/contracts/timers.ts";
import { errorText } from "../../base/error-text.ts";
import { canOthersServe, type RepairView, repairStep } from "../../core/startup/index.ts";
import type { StoreHealth } from "../replica/index.ts";

const CALLER = "jobs/store-repair.ts";
/** Between two decisions, plus as much at random: two corrupt members must not stop together. */
const PAUSE_MS = 1000;
/** A transfer that fails blocks writes for an election timeout, so it is repeated seldom. */
const FAILED_TRANSFER_PAUSE_MS = 60_000;

export interface StoreRepairOptions {
  readonly health: Pick<StoreHealth, "condition" | "surveyed">;
  /** Called when the store is intact again. */
  readonly ended: () => void;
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
    const { health, survey, transferLeader, stopMember, random, logger } = this.#options;
    const view = await survey();
    const step = repairStep(view);
    if (this.#state !== "active") return 0;
    const { kind, finding } = health.condition;
    health.surveyed(canOthersServe(view));
    if (finding === undefined) {
      // An I/O error is no proof of corruption: it continues the surveys, but causes no repair.
      if (kind === "unreadable") return PAUSE_MS;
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
