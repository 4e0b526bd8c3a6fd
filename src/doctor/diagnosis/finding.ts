// SPDX-License-Identifier: Apache-2.0

import { majorityOf } from "../../base/majority.ts";
import { shellWord } from "../../base/shell-word.ts";
import type { Facts, MemberFacts } from "./facts.ts";

export type Severity = "critical" | "warning" | "info";

export interface DoctorFinding {
  readonly severity: Severity;
  /** Undefined if it concerns the cluster. */
  readonly member?: MemberFacts | undefined;
  /** What is wrong, in a few words. */
  readonly summary: string;
  readonly evidence: string;
  /** What to do. It leads up to the command, and makes sense without the summary. */
  readonly advice: string;
  /** Changes nothing, and works in the state that the facts show. */
  readonly command: string;
  /** The change that can follow. Its text says when it is needed, and what it loses. */
  readonly remedy?: { readonly text: string; readonly command: string } | undefined;
  /** In the manual. */
  readonly page: string;
  /** Whether `top` calls the cluster degraded; by default, if this is critical. */
  readonly degrades?: boolean;
  /** Whether it reports an alarm, which `top` also shows in its member table. */
  readonly isAlarm?: boolean;
  /** The words for the status line of `top`, if they differ from the summary. Scripts match them. */
  readonly brief?: (memberNames: string) => string;
}

export interface NotChecked {
  /** `unknown`: facts are missing. `skipped`: the rule does not apply, or was not requested. */
  readonly status: "unknown" | "skipped";
  readonly reason: string;
  /** The members whose silence is the whole reason. */
  readonly silentMembers?: readonly string[];
}

export const PASSED = "passed";
export const unknown = (reason: string): NotChecked => ({ status: "unknown", reason });
/** `unknown` for facts that these members have not given. */
export const unknownAt = (members: readonly MemberFacts[], reason: string): NotChecked =>
  members.some(isUp)
    ? unknown(reason)
    : { ...unknown(reason), silentMembers: members.map(({ name }) => name) };
export const skipped = (reason: string): NotChecked => ({ status: "skipped", reason });

export type Outcome = typeof PASSED | DoctorFinding | NotChecked;

export const isFinding = (outcome: Outcome): outcome is DoctorFinding =>
  outcome !== PASSED && "severity" in outcome;

/** Gives one outcome, or one for each thing that it has examined. An empty list is no pass. */
export type Rule = (facts: Facts) => Outcome | readonly Outcome[];

export const STATUS = "etcdx ctl endpoint status --cluster -w table";
export const MEMBER_LIST = "etcdx ctl member list --consistency=s -w table";

export const isUp = ({ state }: MemberFacts): boolean => state === "up";
export const isEtcd = ({ metrics }: MemberFacts): boolean => metrics?.isEtcdx === false;
export const servesReads = ({ reads }: MemberFacts): boolean => Boolean(reads?.ms.length);
export const namesOf = (members: readonly MemberFacts[]): string =>
  members.map(({ name }) => name).join(", ");
export const titleOf = ({ member, summary }: DoctorFinding): string =>
  member === undefined ? summary : `${member.name} ${summary}`;
export const votersOf = ({ members }: Facts): MemberFacts[] =>
  members.filter(({ isLearner }) => !isLearner);
export const isMissing = ({ state }: MemberFacts): boolean =>
  state === "down" || state === "unstarted";

/** Voters that run, beyond those that a quorum needs; negative without a quorum. */
export function spareVoters(facts: Facts): number {
  const voters = votersOf(facts);
  return voters.filter((voter) => !isMissing(voter)).length - majorityOf(voters.length);
}

/** Whether members have responded, but none at an advertised URL, so that `--cluster` may reach none. */
export function isOutside({ endpoints = [] }: Facts): boolean {
  const responses = endpoints.filter(({ memberId }) => memberId !== undefined);
  return responses.length > 0 && responses.every((one) => one.advertiser !== one.memberId);
}

/** An endpoint at which this cluster has responded, or that member; the given ones come first. */
export function endpointsFlag(facts: Facts, memberId?: string): string {
  const { endpoints = [], clusterId } = facts;
  const own = endpoints.filter((one) => one.clusterId !== undefined && one.clusterId === clusterId);
  const fitting = own.filter((one) => memberId === undefined || one.memberId === memberId);
  // A learner rejects most requests, and a member without a leader cannot serve them.
  const voting = fitting.filter((one) => votersOf(facts).some(({ id }) => id === one.memberId));
  // Another endpoint may be a load balancer, which leads to another member the next time.
  const direct = fitting.find(({ advertiser }) => memberId && advertiser === memberId);
  const chosen = direct ?? voting.find(({ leader }) => leader) ?? voting[0] ?? fitting[0];
  return `--endpoints=${shellWord(chosen?.url ?? "ENDPOINT")}`;
}

/** A remedy that needs a quorum; undefined while there is none. */
export function ifCommits(facts: Facts, text: string, command: string): DoctorFinding["remedy"] {
  return canCommit(facts) ? { text, command } : undefined;
}

export function canCommit(facts: Facts): boolean {
  return facts.leader !== undefined && spareVoters(facts) >= 0;
}

/** A rule for each member that has started. Those without a current `field` are not checked. */
export function eachWith<Field extends "status" | "metrics">(
  field: Field,
  rule: (member: MemberFacts, known: NonNullable<MemberFacts[Field]>, facts: Facts) => Outcome,
): (facts: Facts) => Outcome[] {
  return (facts) => {
    const missing: MemberFacts[] = [];
    const outcomes: Outcome[] = [];
    for (const member of facts.members) {
      // A load balancer can deliver the metrics of a member whose status is out of reach.
      const isCurrent = isUp(member) || (field === "metrics" && member.state === "unreachable");
      const known = member[field];
      if (isCurrent && known !== undefined) {
        const outcome = rule(member, known, facts);
        outcomes.push(isFinding(outcome) ? { ...outcome, member } : outcome);
      } else if (member.state !== "unstarted") missing.push(member);
    }
    const hint = missing.some(isUp)
      ? "; --metrics-endpoints can name another port, as http://HOST:PORT"
      : "";
    const reason = `no ${field} from ${namesOf(missing)}${hint}`;
    return missing.length === 0 ? outcomes : [...outcomes, unknownAt(missing, reason)];
  };
}
