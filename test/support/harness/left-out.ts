// SPDX-License-Identifier: Apache-2.0

/**
 * Returns `canRun`. If false, the reason is printed at the end of the run. For
 * `test.runIf(orLeftOut(isLinux, "only Linux has /proc"))`.
 */
export function orLeftOut(canRun: boolean, reason: string): boolean {
  if (!canRun) console.log(`left out: ${reason}`);
  return canRun;
}
