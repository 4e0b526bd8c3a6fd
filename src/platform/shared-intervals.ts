// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../base/contracts/clock.ts";
import type { Cancel, Timers } from "../base/contracts/timers.ts";

/** The default interval of Raft's tick, for which a member wakes up in any case. */
export const SHARED_INTERVAL_MS = 100;
/** A longer interval causes too few wake-ups to matter. */
const SHARING_MS_MAX = 5000;

interface Job {
  readonly ms: number;
  readonly run: () => void;
  dueMs: number;
}

/**
 * Timers whose short intervals share one wake-up, if they are multiples of `SHARED_INTERVAL_MS`. A
 * run of such a job can be early or late by less than that.
 */
export function withSharedIntervals(timers: Timers, clock: Clock): Timers {
  const jobs = new Set<Job>();
  let stop: Cancel | undefined;
  const runDue = (): void => {
    const nowMs = clock.monotonicMs();
    // Raft's tick is among these. Behind longer jobs, it would sometimes skip a heartbeat.
    for (const job of jobs) if (job.ms === SHARED_INTERVAL_MS) job.run();
    for (const job of jobs) {
      // By the clock, since a busy process has fewer wake-ups.
      if (job.ms === SHARED_INTERVAL_MS || job.dueMs - nowMs > SHARED_INTERVAL_MS / 2) continue;
      job.dueMs = nowMs + job.ms;
      job.run();
    }
  };
  return {
    ...timers,
    every: (ms, run) => {
      if (ms <= 0 || ms > SHARING_MS_MAX || ms % SHARED_INTERVAL_MS !== 0)
        return timers.every(ms, run);
      const job = { ms, run, dueMs: clock.monotonicMs() + ms };
      jobs.add(job);
      stop ??= timers.every(SHARED_INTERVAL_MS, runDue);
      return () => {
        if (!jobs.delete(job) || jobs.size > 0) return;
        stop?.();
        stop = undefined;
      };
    },
  };
}
