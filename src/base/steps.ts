// SPDX-License-Identifier: Apache-2.0

/** Work that can be interrupted: it yields after each bounded step, and returns its result. */
export type Steps<T> = Generator<void, T, void>;

/** Runs all steps without interruption. */
export function runSteps<T>(steps: Steps<T>): T {
  for (;;) {
    const next = steps.next();
    if (next.done === true) return next.value;
  }
}
