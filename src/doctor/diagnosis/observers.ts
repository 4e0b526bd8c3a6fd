// SPDX-License-Identifier: Apache-2.0
//
// Rules about observers. The other checks do not see them, since the cluster does not depend on them.

import { OBSERVER_PROBLEMS } from "../../base/observer.ts";
import { bytesText, countText, spanText } from "../../base/quantity-text.ts";
import { shellWord } from "../../base/shell-word.ts";
import { certificates } from "./configuration.ts";
import type { Facts, MemberFacts, MetricFacts } from "./facts.ts";
import {
  type DoctorFinding,
  eachWith,
  ifCommits,
  isFinding,
  isUp,
  MEMBER_LIST,
  type Outcome,
  type Rule,
  skipped,
} from "./finding.ts";
import { revisionDifference, V2_USE_MS, verdictOf } from "./migration.ts";
import { diskSpace } from "./storage.ts";
import * as upkeep from "./upkeep.ts";

type Report = NonNullable<MetricFacts["observer"]>;

/** The alert EtcdObserverBehind has the same limit. */
const LAG_MS_MAX = 30_000;
const STEPS = { command: MEMBER_LIST, page: "reference/observer.md#problems" };
const LOCAL_RULES: readonly Rule[] = [
  upkeep.backupAttempts,
  upkeep.archive,
  upkeep.gaps,
  upkeep.timelines,
  upkeep.backupAge,
  upkeep.corruption,
  upkeep.memory,
  diskSpace,
  certificates,
];

export function withoutObservers(facts: Facts): Facts {
  const ids = facts.members.flatMap(({ id, isObserver }) => (isObserver ? id : []));
  return {
    ...facts,
    members: facts.members.filter(({ isObserver }) => !isObserver),
    endpoints: facts.endpoints?.filter(({ memberId = "" }) => !ids.includes(memberId)),
  };
}

/** Whether it is an observer, or one that was promoted. A founding member that has not started is not connected. */
export function observes(member: MemberFacts, facts: Facts): boolean {
  const { isObserver, metrics, state, clientUrls } = member;
  const isPromoted = state === "unknown" && clientUrls?.length === 0 && isConnected(member, facts);
  return isObserver === true || metrics?.observer !== undefined || isPromoted === true;
}

/** Undefined if no member reports its connections. */
function isConnected({ id }: MemberFacts, { members }: Facts): boolean | undefined {
  const others = members.filter((one) => isUp(one) && one.metrics);
  return others.length === 0 ? undefined : others.some((one) => one.metrics?.peers?.includes(id));
}

export const observers: Rule = (facts) =>
  facts.members
    .filter((member) => observes(member, facts))
    .flatMap((member) => [
      ...oddVoters(member),
      ...[...outcomesOf(member, facts)].map((one) =>
        isFinding(one) ? { ...one, member, degrades: false } : one,
      ),
    ]);

function* outcomesOf(member: MemberFacts, facts: Facts): Generator<Outcome> {
  const report = isUp(member) ? member.metrics?.observer : undefined;
  const kinds = report?.problems ?? (member.isLearner ? [] : ["voter"]);
  for (const [kind, [summary, remedy]] of Object.entries(OBSERVER_PROBLEMS)) {
    const evidence = report ? "the observer reports it" : "it has published no client URL";
    const advice = `The observer ${summary}: ${remedy}. The members:`;
    if (kinds.includes(kind)) yield { ...STEPS, severity: "warning", summary, evidence, advice };
  }
  const alone = { ...facts, members: [member], certificates: [] };
  if (report !== undefined) {
    yield* reported(report, member.metrics?.lastBackupMs, facts.atMs);
    yield compared(report, revisionDifference(member, facts), facts);
    if (member.isObserver) yield* LOCAL_RULES.flatMap((rule) => rule(alone)).filter(isFinding);
  } else if (isUp(member)) yield* eachWith("metrics", () => skipped("it reports nothing"))(alone);
  else if (isConnected(member, facts) === false) yield down(member, facts);
  else yield skipped(`for the report of ${member.name}, add its client URL to --endpoints`);
}

function down({ id }: MemberFacts, facts: Facts): DoctorFinding {
  const remove = `etcdx ctl member remove ${shellWord(id)}`;
  return {
    ...STEPS,
    severity: "warning",
    summary: "is an observer that is down",
    evidence: "no member reports a connection to it, so it saves no backups",
    advice: "The observer is down: start it. Its peer URL:",
    remedy: ifCommits(
      facts,
      "If it is gone for good, remove it, since it delays upgrades:",
      remove,
    ),
  };
}

function* oddVoters({ metrics }: MemberFacts): Generator<DoctorFinding> {
  const names = metrics?.observer?.oddVoters.join(", ");
  if (!names) return;
  yield {
    severity: "critical",
    summary: "the voters' data differs",
    evidence: `at the observer's last comparison, ${names} had another hash than the other voters`,
    advice: "Replace the voter that differs. To compare them now:",
    command: "etcdx ctl endpoint hashkv --cluster",
    page: "members.md#replace-a-member",
  };
}

function* reported(
  report: Report,
  backupMs: number | undefined,
  atMs: number,
): Generator<DoctorFinding> {
  const { lagMs } = report;
  const restorableMs = report.restorableMs || backupMs;
  const restore = restorableMs
    ? `a restore is possible up to ${spanText(Math.max(atMs - restorableMs, 0))} ago, with --to latest`
    : "it knows of no backup yet";
  const isBehind = lagMs > LAG_MS_MAX;
  yield {
    severity: isBehind ? "warning" : "info",
    summary: isBehind ? "is an observer that is behind" : "observes the cluster",
    evidence: `its lag is ${spanText(lagMs)}, and ${restore}`,
    advice: `${isBehind ? "Check its disk, its link and its server log. " : ""}To see its backups, on its machine:`,
    command: "etcdx util snapshot list BACKUP_DIR -w table",
    page: "observer.md#evidence",
  };
  if (!report.v2WriteMs) return;
  const v2AgeMs = Math.max(atMs - report.v2WriteMs, 0);
  yield {
    ...STEPS,
    severity: v2AgeMs < V2_USE_MS ? "warning" : "info",
    summary: "has discarded writes of API v2",
    evidence: `the last arrived ${spanText(v2AgeMs)} ago; a restore or a migration loses the keys of that API`,
    advice: "Move those clients and their keys to API v3, and remove --enable-v2 from the members:",
    page: "observer.md#evidence",
  };
}

function compared(report: Report, difference: string | undefined, facts: Facts): DoctorFinding {
  const { comparisons, equalMs, equalRevisions, peakBytes } = report;
  const { equal, different, notMade } = comparisons;
  const run = `the same data as the voters for ${spanText(equalMs)} and ${countText(equalRevisions)} revisions`;
  const differs = different > 0 || difference !== undefined;
  const same = equalRevisions === 0 ? "has not compared any write yet" : `has computed ${run}`;
  const summary = differs ? "has found a difference" : same;
  const { answer, reason } = verdictOf(facts);
  return {
    severity: differs ? "warning" : "info",
    summary,
    evidence:
      `${difference ? `${difference}; ` : ""}comparisons: ${equal} equal, ${different} different, ${notMade} not made; it has needed up to ` +
      `${bytesText(peakBytes.memory)} of memory and ${bytesText(peakBytes.disk)} of disk, without backups`,
    advice: `Can you migrate? ${answer}${reason ? `: ${reason}` : ", as far as these writes show"}. An observer does not see reads and watches, for which a voter needs more memory and CPU. The preflight, on a voter's machine:`,
    command: "etcdx server --check-config --config-file FILE",
    page: "observer.md#evidence",
  };
}
