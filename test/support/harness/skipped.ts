// SPDX-License-Identifier: Apache-2.0

/** EX_UNAVAILABLE: nothing failed, but something could not be run. No test exits with this code. */
export const SKIPPED_CODE = 69;

/** Prints the line for which `.ci/run` counts a step as skipped, unless the step fails. */
export function reportSkipped(reason: string): void {
  console.log(`SKIPPED: ${reason}`);
}
