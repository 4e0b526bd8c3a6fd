// SPDX-License-Identifier: Apache-2.0

import { shellWord } from "../../base/shell-word.ts";
import * as availability from "./availability.ts";
import * as configuration from "./configuration.ts";
import type { Facts } from "./facts.ts";
import {
  type DoctorFinding,
  endpointsFlag,
  isFinding,
  isOutside,
  type NotChecked,
  type Outcome,
  PASSED,
  type Rule,
  unknown,
} from "./finding.ts";
import { migration } from "./migration.ts";
import { mixedCluster, twoAlarms } from "./mixed-cluster.ts";
import { blockedJoins, hungTransfers } from "./observer-incidents.ts";
import { observers, observes, withoutObservers } from "./observers.ts";
import { protection } from "./protection.ts";
import { withRedirect } from "./redirect.ts";
import * as speed from "./speed.ts";
import * as storage from "./storage.ts";
import * as upkeep from "./upkeep.ts";

/** Scripts read these names. Among findings of one severity, those of earlier checks come first. */
const CHECKS: Readonly<Record<string, readonly Rule[]>> = {
  endpoints: [availability.oneCluster, availability.givenEndpoints],
  quorum: [availability.quorum],
  members: [availability.members],
  alarms: [storage.alarms],
  hashes: [storage.divergence, storage.hashes],
  disks: [speed.disks],
  links: [speed.links],
  cpu: [speed.blockedThread, speed.busyThread],
  memory: [upkeep.memory],
  audit: [upkeep.auditLog],
  elections: [availability.elections],
  scrubs: [upkeep.corruption, upkeep.scrubAge],
  space: [
    storage.quota,
    storage.fragmentation,
    storage.diskSpace,
    storage.copySpace,
    storage.prefixQuotas,
  ],
  backups: [upkeep.backupAttempts, upkeep.archive, upkeep.gaps, upkeep.timelines, upkeep.backupAge],
  certificates: [configuration.certificates],
  load: [speed.load],
  membership: [
    availability.learners,
    availability.voterCount,
    availability.advertisedUrls,
    upkeep.rejoins,
  ],
  clocks: [speed.clocks],
  lag: [speed.lag],
  compaction: [storage.compaction],
  versions: [configuration.faultyReleases, configuration.versions],
  compatibility: [mixedCluster, twoAlarms],
  settings: [configuration.settings],
  prefixes: [storage.prefixes],
  migration: [migration],
};
const SEVERITIES = ["critical", "warning", "info"] as const;

export type Status = "critical" | "warning" | "unknown" | "ok";

export interface CheckResult {
  readonly check: string;
  readonly status: Status | "skipped";
  /** Why it did not run, or which parts did not. */
  readonly notChecked: readonly NotChecked[];
}

export interface Diagnosis {
  /** The worst status of any check. */
  readonly status: Status;
  /** Why nothing is known about the members; empty otherwise. */
  readonly problem: string;
  /** The most severe first. */
  readonly findings: readonly (DoctorFinding & { readonly check: string })[];
  readonly checks: readonly CheckResult[];
}

const worst = (statuses: readonly string[]): Status =>
  (["critical", "warning", "unknown"] as const).find((each) => statuses.includes(each)) ?? "ok";

function outcomesOf(check: string, rules: readonly Rule[], facts: Facts): Outcome[] {
  // These two can be the reason why no member responds.
  const mayExplain =
    check === "transfers" || (check === "certificates" && facts.certificates.length > 0);
  if (facts.problem !== "" && !mayExplain) return [unknown(facts.problem)];
  const outcomes = rules.flatMap((rule) => rule(facts));
  return outcomes.length > 0 ? outcomes : [unknown("there was nothing to examine")];
}

/**
 * On a large store these take minutes, and the default timeout is five seconds. `hashkv` keeps that
 * default, since it would wait as long for a member that is down.
 */
const withTimeout = (command: string): string =>
  /^etcdx ctl (defrag|compaction)\b/.test(command) ? `${command} --command-timeout=10m` : command;

/** Makes the commands of a finding name an endpoint, so that they cannot reach another cluster. */
function addressed(finding: DoctorFinding, facts: Facts): DoctorFinding {
  // The flag comes last, except that the prefix of `du` follows `--`.
  const address = (command: string): string =>
    /^etcdx (ctl|top)\b/.test(command) && !/^[^']* --endpoints=/.test(command)
      ? command.replace(/(?<=^etcdx ctl du --history)|$/, () => ` ${endpointsFlag(facts)}`)
      : command;
  const given = (facts.endpoints ?? []).filter(
    ({ isGiven, clusterId = facts.clusterId }) => isGiven && clusterId === facts.clusterId,
  );
  // A comparison of some members' hashes would succeed without showing anything.
  const isReached = (id: string): boolean => given.some(({ memberId }) => memberId === id);
  const isPartial =
    finding.command.includes(" hashkv ") && !facts.members.every(({ id }) => isReached(id));
  const urls = shellWord(given.map(({ url }) => url).join());
  const all = isOutside(facts) && !isPartial ? ` --endpoints=${urls}` : " --cluster";
  const command = finding.command.replace(/(?<=^etcdx ctl endpoint \w+) --cluster/, () => all);
  const { remedy } = finding;
  return {
    ...finding,
    command: withTimeout(address(command)),
    remedy: remedy && { ...remedy, command: withTimeout(address(remedy.command)) },
  };
}

/** A login needs a quorum, so with passwords the member list cannot show a blocked join. */
const withJoinAdvice = (problem: string): string =>
  problem.includes("no leader")
    ? `${problem}. If a member was just added beside an observer, its --initial-cluster must list the observer: see docs/reference/observer.md#a-new-member-cannot-join`
    : problem;

export function diagnose(all: Facts): Diagnosis {
  const facts = withoutObservers(all);
  const isObserved = all.members.some((member) => observes(member, all));
  const chosen = isObserved
    ? { observer: [() => blockedJoins(all), () => observers(all)], ...CHECKS }
    : CHECKS;
  const hung = hungTransfers(all);
  const transfers = hung.length > 0 && { transfers: [() => hung] };
  const backups = all.protection && { protection: [protection] };
  const findings: (DoctorFinding & { check: string })[] = [];
  const checks = Object.entries({ ...transfers, ...backups, ...chosen }).map(
    ([check, rules]): CheckResult => {
      const outcomes = outcomesOf(check, rules, check === "migration" ? all : facts);
      const found = outcomes.filter(isFinding);
      for (const finding of found)
        findings.push({ ...addressed(withRedirect(finding, check), facts), check });
      const gaps = outcomes.filter((each) => each !== PASSED && "reason" in each);
      const notChecked = [...new Map(gaps.map((gap) => [gap.reason, gap])).values()];
      const status = worst([...found.map((one) => one.severity), ...gaps.map((one) => one.status)]);
      const isSkipped = status === "ok" && gaps.length === outcomes.length;
      return { check, status: isSkipped ? "skipped" : status, notChecked };
    },
  );
  findings.sort((a, b) => SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity));
  return {
    status: worst(checks.map((each) => each.status)),
    problem: withJoinAdvice(facts.problem),
    findings,
    checks,
  };
}
