// SPDX-License-Identifier: Apache-2.0
//
// What `doctor` and the alerts rightly report about a healthy cluster on an overloaded machine. Tests may
// require these reports, but not their absence; the tests of the rules check their thresholds.

import type { Report } from "./operator.ts";

export const OVERLOAD_ALERTS = ["EtcdEventLoopDelay", "EtcdSlowFsync"];
const OVERLOAD_FINDINGS = /(has a slow (WAL|link|WAL or link)|is blocked again and again)$/;
/** These checks are `unknown` if their probes time out. */
const TIMED_CHECKS = ["disks", "links", "clocks"];

export const HEALTHY = { problems: [], unknown: [] };

/** The problems of a report, and the checks that could not run, unless overload explains them. */
export function withoutOverload({ findings, checks }: Report) {
  return {
    problems: findings
      .filter(({ severity, summary }) => severity !== "info" && !OVERLOAD_FINDINGS.test(summary))
      .map(({ summary }) => summary),
    unknown: checks
      .filter(({ check, status }) => status === "unknown" && !TIMED_CHECKS.includes(check))
      .map(({ check }) => check),
  };
}
