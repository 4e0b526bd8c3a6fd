// SPDX-License-Identifier: Apache-2.0

import { clocks, disks, lag, links, members, quorum } from "./availability.ts";
import { certificates, migration, settings, versions } from "./configuration.ts";
import type { Facts } from "./facts.ts";
import type { Check, Finding, Severity } from "./finding.ts";
import { alarms, backups, compaction, prefixes, scrubs, space } from "./storage.ts";

/** Among findings of the same severity, those of earlier checks come first. */
const CHECKS: Readonly<Record<string, Check>> = {
  ...{ quorum, members, alarms, disks, links, scrubs, space, backups, certificates },
  ...{ clocks, lag, compaction, versions, settings, prefixes, migration },
};
const SEVERITIES: readonly Severity[] = ["critical", "warning", "info"];

export type Status = "critical" | "warning" | "unknown" | "ok";

export interface CheckResult {
  readonly check: string;
  readonly status: Status | "skipped";
  /** Why it did not run, or not everywhere. */
  readonly reasons: readonly string[];
}

export interface Diagnosis {
  /** The worst status of any check. */
  readonly status: Status;
  /** The most severe first. */
  readonly findings: readonly (Finding & { readonly check: string })[];
  readonly checks: readonly CheckResult[];
}

function worst(statuses: readonly string[]): Status {
  return (
    (["critical", "warning", "unknown"] as const).find((each) => statuses.includes(each)) ?? "ok"
  );
}

export function diagnose(facts: Facts): Diagnosis {
  const findings: (Finding & { check: string })[] = [];
  const checks = Object.entries(CHECKS).map(([check, run]): CheckResult => {
    // An expired certificate can be the reason why no member responds.
    const canRun = facts.problem === "" || (run === certificates && facts.certificates.length > 0);
    const results = canRun ? [...run(facts)] : [{ unknown: facts.problem }];
    const found = results.filter((each) => "severity" in each);
    const unknown = results.flatMap((each) => ("unknown" in each ? each.unknown : []));
    const skipped = results.flatMap((each) => ("skipped" in each ? each.skipped : []));
    findings.push(...found.map((each) => ({ ...each, check })));
    const status = worst([...found.map((each) => each.severity), ...unknown.map(() => "unknown")]);
    const isSkipped = status === "ok" && skipped.length > 0;
    return {
      check,
      status: isSkipped ? "skipped" : status,
      reasons: isSkipped ? skipped : unknown,
    };
  });
  findings.sort((a, b) => SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity));
  return { status: worst(checks.map((each) => each.status)), findings, checks };
}
