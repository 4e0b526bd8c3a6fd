// SPDX-License-Identifier: Apache-2.0

import { SeededRandom } from "./seeded-random.ts";

/** What the scheduler, or a bug in the other thread, may do to a protocol in shared memory. */
export const THREAD_FAULTS = ["late", "duplicate", "missing", "paused"] as const;
export type ThreadFault = (typeof THREAD_FAULTS)[number];

const STEPS = ["load", "store", "exchange", "compareExchange", "notify"] as const;
type Step = (typeof STEPS)[number];
type Operation = (words: Int32Array, ...rest: number[]) => unknown;
const operations = Atomics as unknown as Record<Step | "wait", Operation>;

/** Calls `between` before and after each atomic operation of this thread; returns how to stop. */
export function betweenAtomics(between: (step: Step, words: Int32Array) => void): () => void {
  const real = STEPS.map((step) => [step, operations[step]] as const);
  for (const [step, operation] of real) {
    operations[step] = (words, ...rest) => {
      between(step, words);
      const result = operation(words, ...rest);
      between(step, words);
      return result;
    };
  }
  return () => {
    for (const [step, operation] of real) operations[step] = operation;
  };
}

/** Injects the fault into the calling thread; returns how to stop. */
export function injectThreadFault(fault: ThreadFault, seed: number): () => void {
  const random = new SeededRandom(seed);
  const { wait, notify } = operations;
  const pause = (ms: number) => wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
  const restore = betweenAtomics((step, words) => {
    if (fault === "paused" && random.chance(10)) pause(0.5);
    if (fault === "late" && step === "notify" && random.chance(30)) pause(2);
    if (fault === "duplicate") for (const index of words.keys()) notify(words, index);
  });
  if (fault === "missing") {
    operations.notify = (...all) => (random.chance(50) ? 0 : notify(...all));
    // Shortens the interval between checks. A wait without a time limit still hangs.
    operations.wait = (words, index = 0, value = 0, ms = Number.POSITIVE_INFINITY) =>
      wait(words, index, value, Number.isFinite(ms) ? Math.min(ms, 1) : ms);
  }
  return () => {
    restore();
    operations.wait = wait;
  };
}
