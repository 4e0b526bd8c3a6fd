// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import type { Cancel, Timers } from "../../base/contracts/timers.ts";
import { durationText } from "../../base/duration-text.ts";

const CALLER = "jobs/advance-election-ticks.ts";
/** Interval of checks whether the others are reached, and the time after which they end. */
const CHECK_INTERVAL_MS = 50;
const CHECKS_MS_MAX = 5000;
/** Ticks that are left for the heartbeat of an existing leader. */
const TICKS_LEFT = 2;

export interface TickAdvanceOptions {
  readonly memberId: bigint;
  readonly electionTicks: number;
  readonly tickMs: number;
  readonly reachesMajority: () => boolean;
  readonly reachedMembers: () => number;
  readonly isAlone: () => boolean;
  /** Moves the election timeout forward by some ticks. */
  readonly advanceTicks: (ticks: number) => void;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

/** Shortens the first election timeout of a member as soon as it reaches a majority. */
export function advanceElectionTicks(options: TickAdvanceOptions): Cancel {
  const { electionTicks, tickMs, clock, timers, logger } = options;
  const beganMs = clock.monotonicMs();
  const cancel = timers.every(CHECK_INTERVAL_MS, () => {
    const isLate = clock.monotonicMs() - beganMs > CHECKS_MS_MAX;
    if (!isLate && !options.reachesMajority()) return;
    cancel();
    if (isLate) return;
    const ticks = electionTicks - TICKS_LEFT;
    options.advanceTicks(ticks);
    if (options.isAlone()) return;
    const text = "initialized peer connections; fast-forwarding election ticks";
    logger.log("info", CALLER, text, {
      "local-member-id": options.memberId.toString(16),
      "forward-ticks": ticks,
      "forward-duration": durationText(ticks * tickMs),
      "election-ticks": electionTicks,
      "election-timeout": durationText(electionTicks * tickMs),
      "active-remote-members": options.reachedMembers(),
    });
  });
  return cancel;
}
