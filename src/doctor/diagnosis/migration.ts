// SPDX-License-Identifier: Apache-2.0
//
// The one answer to "can we migrate?". It needs the facts of observers too.

import { bytesText, countText, spanText } from "../../base/quantity-text.ts";
import { plannedDiskBytes } from "../../base/space.ts";
import { isSilent } from "./availability.ts";
import type { Facts, MemberFacts } from "./facts.ts";
import { isEtcd, isUp, namesOf, PASSED, type Rule, skipped, unknownAt } from "./finding.ts";
import { unpatchedPeerProblem } from "./mixed-cluster.ts";
import { hashes } from "./storage.ts";

/** A comparison stands for later writes this long, which allows for an hourly compaction. */
const RECENT_MS = 2 * 3_600_000;
/** It stands for as many later revisions as were found equal, and at least for this many. */
const LATER_REVISIONS_MIN = 100;
/** API v2 counts as in use for this long after a write. */
export const V2_USE_MS = 86_400_000;

export interface Verdict {
  readonly answer: "Yes" | "No" | "Unknown";
  /** Empty for a yes. */
  readonly reason: string;
}

/** Members that have applied the same entries must have the same revision. */
export function revisionDifference(one: MemberFacts, { members }: Facts): string | undefined {
  const settled = (member: MemberFacts) =>
    isUp(member) && member.status?.isIdle ? member.status : undefined;
  const own = settled(one);
  const other = members.find(
    (each) =>
      own &&
      settled(each)?.appliedIndex === own.appliedIndex &&
      each.status?.revision !== own.revision,
  );
  return (
    other &&
    `at entry ${own?.appliedIndex}, ${one.name} has revision ${own?.revision}, and ${other.name} has ${other.status?.revision}`
  );
}

function differenceOf(member: MemberFacts, facts: Facts): string | undefined {
  const report = member.metrics?.observer;
  if (report?.comparisons.different) return `${member.name} has found a difference`;
  if (report?.oddVoters.length || facts.diverged?.length) return "the voters' data differs";
  return revisionDifference(member, facts);
}

function obstacleIn(facts: Facts, members: readonly MemberFacts[]): string | undefined {
  const old = members.filter(({ status }) => /^3\.[0-4]\./.test(status?.version ?? ""));
  if (old.length > 0) return `upgrade ${namesOf(old)} to etcd 3.5 first`;
  // A single member has no peer that could apply a write differently.
  const releases = members.map(({ name, status }) => ({ name, version: status?.version }));
  const unpatched = facts.auth?.isEnabled && members.length > 1 && unpatchedPeerProblem(releases);
  if (unpatched) return unpatched;
  if (
    facts.members.some(
      ({ metrics }) => facts.atMs - (metrics?.observer?.v2WriteMs || -Infinity) < V2_USE_MS,
    )
  )
    return "clients have written keys with API v2, which etcdx discards";
  if (facts.blockedTransfers?.length) return "the transfer of a Raft snapshot blocks a member";
  const hasAlarm = facts.alarms?.length || members.some(({ alarms }) => alarms.length > 0);
  const mayRun = (member: MemberFacts): boolean =>
    isUp(member) || (member.state === "unreachable" && !isSilent(facts, member));
  const isUnwell = hasAlarm || !members.every(mayRun) || facts.leader === undefined;
  return isUnwell ? "every member must be up, without an alarm" : undefined;
}

/** Why an observer's comparisons do not stand for the current data; empty if they do. */
function lackOf(member: MemberFacts, { revision, atMs }: Facts): string {
  const report = isUp(member) ? member.metrics?.observer : undefined;
  if (report === undefined) return `${member.name} has not reported its comparisons`;
  const { lastEqualRevision, lastEqualMs = 0, equalRevisions } = report;
  if (lastEqualRevision === undefined)
    return `${member.name} does not report when it last compared; upgrade the observer`;
  const remedy = "each comparison needs a compaction at a recent revision";
  if (lastEqualRevision === 0 || equalRevisions === 0)
    return `${member.name} has not compared the recent writes; ${remedy}`;
  const [later, ageMs] = [revision - lastEqualRevision, Math.max(atMs - lastEqualMs, 0)];
  if (later <= 0 || (ageMs <= RECENT_MS && later <= Math.max(equalRevisions, LATER_REVISIONS_MIN)))
    return "";
  return `${countText(later)} revisions follow the last comparison, of ${spanText(ageMs)} ago; ${remedy}`;
}

export function verdictOf(facts: Facts): Verdict {
  const members = facts.members.filter(({ isObserver }) => !isObserver);
  const [obstacle = obstacleIn(facts, members)] = differencesIn(facts);
  if (obstacle !== undefined) return { answer: "No", reason: obstacle };
  // A voter that hangs can look like one behind a firewall, since etcd counts it as connected.
  const unreached = members.filter((member) => !isUp(member));
  if (unreached.length > 0) {
    const reason = `could not reach ${namesOf(unreached)}; run doctor where it reaches every voter`;
    return { answer: "Unknown", reason };
  }
  const observers = facts.members.filter(
    ({ isObserver, metrics }) => isObserver || metrics?.observer,
  );
  const lacks = observers.map((observer) => lackOf(observer, facts));
  const isCompared = observers.length > 0 ? lacks.includes("") : hashes(facts) === PASSED;
  const scan =
    members.length > 1
      ? facts.hashProblem || "--scan compares the members"
      : "there is only one member";
  const [reason = `no data was compared; ${scan}, and an observer compares etcd with etcdx`] =
    lacks;
  return isCompared ? { answer: "Yes", reason: "" } : { answer: "Unknown", reason };
}

function differencesIn(facts: Facts): string[] {
  return facts.members.flatMap((member) => differenceOf(member, facts) ?? []);
}

const SUMMARIES = {
  Yes: "the cluster is ready for a rolling migration to etcdx",
  No: "the cluster is not ready for a rolling migration to etcdx",
  Unknown: "it is unknown whether the cluster can be migrated to etcdx",
} as const;

export const migration: Rule = (facts) => {
  const upstream = facts.members.filter(isEtcd);
  if (upstream.length === 0) {
    const hidden = facts.members.filter(({ metrics, isObserver }) => !metrics && !isObserver);
    if (hidden.length > 0) return unknownAt(hidden, "not every member shows which program it runs");
    return skipped("no member runs etcd");
  }
  // Most owners of an etcd plan no migration.
  const isWanted =
    facts.scan !== undefined ||
    facts.members.some((member) => member.isObserver || (member.metrics && !isEtcd(member)));
  if (!isWanted && differencesIn(facts).length === 0)
    return skipped("--scan or an observer shows whether the cluster is ready");
  const { answer, reason } = verdictOf(facts);
  const largest = Math.max(...upstream.map(({ status }) => status?.usedBytes ?? 0));
  const quotaBytes = Math.max(...upstream.map(({ status }) => status?.quotaBytes ?? 0));
  const plan =
    quotaBytes > 0
      ? `; a full quota can need a disk of ${bytesText(plannedDiskBytes(quotaBytes))}`
      : "";
  const space = `a migration of ${namesOf(upstream)} needs, for each member, ${bytesText(3 * largest)} of free disk space${plan}`;
  const finding = {
    severity: differencesIn(facts).length > 0 ? "warning" : "info",
    summary: SUMMARIES[answer],
    evidence: { Yes: space, No: reason, Unknown: `${reason}; ${space}` }[answer],
    advice:
      "First resolve any findings of the check compatibility. Before each member, run the preflight on its machine, with its flags:",
    command: "etcdx server --check-config --config-file FILE",
    page: "reference/migration.md#the-preflight",
  } as const;
  return answer === "Unknown" ? [finding, skipped(reason)] : finding;
};
