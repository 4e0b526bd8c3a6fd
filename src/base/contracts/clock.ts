// SPDX-License-Identifier: Apache-2.0

/** Time, passed in so that a simulation can replace it. */
export interface Clock {
  /** Milliseconds since an arbitrary start; never decreases. May have fractions. */
  monotonicMs(): number;
  /** Milliseconds since the Unix epoch; may jump. */
  unixMs(): number;
}

/** What a thread has got from the scheduler since it began, in milliseconds. */
export interface CpuTimes {
  readonly ranMs: number;
  /** It had work, but other threads had the CPUs, or its cgroup had used up its quota. */
  readonly waitedMs: number;
}
