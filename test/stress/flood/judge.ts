// SPDX-License-Identifier: Apache-2.0

import type { FloodReport } from "./flood.ts";

/** The maximum anonymous memory of a member with 100,000 concurrent puts. */
export const ANONYMOUS_MIB_MAX = 1024;

/** Describes the results, and whether all requirements are met. */
export function judge(
  report: FloodReport,
  leases: number,
): { readonly lines: readonly string[]; readonly isPassed: boolean } {
  const { terms, leasesAlive, anonymousMib } = report;
  const [before, after] = terms;
  const checks: readonly [holds: boolean, text: string][] = [
    [before === after, `term ${before} before, ${after} after`],
    [
      leasesAlive === leases,
      `${leasesAlive} of ${leases} leases are alive; slowest renewal ${report.slowestRenewalMs.toFixed(0)} ms`,
    ],
    [
      anonymousMib <= ANONYMOUS_MIB_MAX,
      `a member took ${anonymousMib.toFixed(0)} MiB of ${ANONYMOUS_MIB_MAX}`,
    ],
  ];
  const speed = `${Math.round(report.putsPerSecond)} puts/s, the slowest took ${report.slowestPutMs.toFixed(0)} ms; ${(100 * report.answeredShare).toFixed(1)} % of all were answered`;
  return {
    lines: [
      speed,
      ...checks.map(([holds, text]) => (holds ? text : `${text}: NOT AS IT SHOULD BE`)),
    ],
    isPassed: checks.every(([holds]) => holds),
  };
}
