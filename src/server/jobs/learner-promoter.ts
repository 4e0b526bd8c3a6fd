// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import type { Cancel, Timers } from "../../base/contracts/timers.ts";
import { errorText } from "../../base/error-text.ts";
import {
  type FutureVoterView,
  formatId,
  isDueForPromotion,
  isFutureVoter,
  type Member,
} from "../../core/membership/index.ts";

const CALLER = "jobs/learner-promoter.ts";
const INTERVAL_MS = 1000;
/** Time between two attempts at the same change, and before a member that does not lead asks. */
const PAUSE_MS = 3000;

/** The outcome of a change of the members. */
interface Outcome {
  readonly kind: "members" | "refused";
}

export interface FutureVotersOptions {
  readonly members: () => readonly Member[];
  readonly view: (id: bigint) => FutureVoterView;
  readonly promote: (id: bigint) => Promise<Outcome>;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

/**
 * Promotes new voters when they have caught up. The leader does so. The others try now and then, since
 * the leader may be an etcd, which does not.
 */
export class LearnerPromoter {
  readonly #options: FutureVotersOptions;
  readonly stop: Cancel;
  readonly #knownSinceMs = new Map<bigint, number>();
  #pausedUntilMs = 0;
  #isBusy = false;

  constructor(options: FutureVotersOptions) {
    this.#options = options;
    this.stop = options.timers.every(INTERVAL_MS, () => {
      this.check().catch((error: unknown) => {
        const fields = { error: errorText(error) };
        options.logger.log("warn", CALLER, "failed to change a new member", fields);
      });
    });
  }

  /** Takes the next step for each future voter; resolves when that is applied. */
  async check(): Promise<void> {
    const { members, clock } = this.#options;
    const waiting = members().filter(isFutureVoter);
    const nowMs = clock.monotonicMs();
    for (const id of this.#knownSinceMs.keys()) {
      if (!waiting.some((member) => member.id === id)) this.#knownSinceMs.delete(id);
    }
    if (this.#isBusy) return;
    this.#isBusy = true;
    try {
      for (const member of waiting) await this.#follow(member, nowMs);
    } finally {
      this.#isBusy = false;
    }
  }

  async #follow(member: Member, nowMs: number): Promise<void> {
    const { view, promote, logger } = this.#options;
    const { id, peerUrls } = member;
    const sinceMs = this.#knownSinceMs.getOrInsert(id, nowMs);
    const seen = view(id);
    const isEarly = seen.log === undefined && nowMs - sinceMs < PAUSE_MS;
    if (!isDueForPromotion(member, seen) || isEarly || nowMs < this.#pausedUntilMs) return;
    if ((await promote(id)).kind === "refused") {
      this.#pausedUntilMs = nowMs + PAUSE_MS;
      return;
    }
    const fields = { "member-id": formatId(id), "peer-urls": peerUrls };
    logger.log("info", CALLER, "a new member has caught up and votes", fields);
  }
}
