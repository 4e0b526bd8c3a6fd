// SPDX-License-Identifier: Apache-2.0

import type { Logger } from "../../base/contracts/logger.ts";
import { RANDOM_BOUND_MAX, type Random } from "../../base/contracts/random.ts";
import type { Cancel, Timers } from "../../base/contracts/timers.ts";
import { errorText } from "../../base/error-text.ts";
import { WalError } from "../../core/wal/index.ts";

const CALLER = "jobs/wal-scrub.ts";
/** A step reads a megabyte. */
const STEP_PAUSE_MS = 100;

export interface WalScrubOptions {
  /** The longest time between two passes. */
  readonly intervalMs: number;
  /** The steps of one pass, see `Wal.scrub`. */
  readonly pass: () => Generator<void>;
  /** Whether the other voters are a healthy quorum without this member. */
  readonly canRejoin: () => boolean;
  readonly failed: (error: Error) => void;
  readonly random: Random;
  readonly timers: Timers;
  readonly logger: Logger;
}

/**
 * Finds corruption in the WAL before a restart depends on it. The running member does not read its
 * WAL, so it stops only when the others can repair it. Returns a function that ends the job.
 */
export function scrubWalPeriodically(options: WalScrubOptions): Cancel {
  const { pass, canRejoin, failed, random, timers, logger } = options;
  const halfMs = Math.ceil(options.intervalMs / 2);
  let steps: Generator<void> | undefined;
  // Members that started together must not stop together.
  const nextPass = (): Cancel =>
    timers.after(halfMs + random.intBelow(Math.min(halfMs, RANDOM_BOUND_MAX)), step);
  let cancel = nextPass();

  function step(): void {
    try {
      steps ??= pass();
      if (!steps.next().done) {
        cancel = timers.after(STEP_PAUSE_MS, step);
        return;
      }
    } catch (error) {
      const fields = { error: errorText(error) };
      if (!(error instanceof WalError))
        logger.log("warn", CALLER, "failed to read the WAL", fields);
      else if (canRejoin()) return failed(error);
      else {
        const text =
          "the WAL is corrupt, and the other members are no quorum; save a snapshot before this member stops";
        logger.log("error", CALLER, text, fields);
      }
    }
    steps = undefined;
    cancel = nextPass();
  }

  return () => {
    cancel();
    steps?.return(undefined);
  };
}
