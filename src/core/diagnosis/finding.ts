// SPDX-License-Identifier: Apache-2.0

import { majorityOf } from "../../base/majority.ts";
import type { Facts, MemberFacts } from "./facts.ts";

export type Severity = "critical" | "warning" | "info";

export interface Finding {
  readonly severity: Severity;
  /** Undefined if it concerns the cluster. */
  readonly member?: MemberFacts;
  /** What is wrong, in a few words. */
  readonly summary: string;
  readonly evidence: string;
  /** What to do. It leads up to the command, and makes sense without the summary. */
  readonly advice: string;
  /** Works in the state that the facts show. */
  readonly command: string;
  /** In the manual. */
  readonly page: string;
}

/** A check could not run, or not on every member. */
export interface Unknown {
  readonly unknown: string;
}

/** A check does not apply, or was not requested. */
export interface Skipped {
  readonly skipped: string;
}

/** Examines the facts, and yields nothing if it ran and found no problem. */
export type Check = (facts: Facts) => Iterable<Finding | Unknown | Skipped>;

export const isUp = ({ state }: MemberFacts): boolean => state === "up";
export const namesOf = (members: readonly MemberFacts[]): string =>
  members.map(({ name }) => name).join(", ");

/** Voters that run, beyond those that a quorum needs; negative without a quorum. */
export function spareVoters({ members }: Facts): number {
  const voters = members.filter(({ isLearner }) => !isLearner);
  const running = voters.filter(({ state }) => state !== "down" && state !== "unstarted");
  return running.length - majorityOf(voters.length);
}

/** Whether a command that changes the cluster can succeed. */
export const canCommit = (facts: Facts): boolean =>
  facts.leader !== undefined && spareVoters(facts) >= 0;

/** Runs `check` for each member that responds and has `field`, and names the others as unknown. */
export function* eachWith<Field extends "status" | "metrics" | "sample" | "reads">(
  members: readonly MemberFacts[],
  field: Field,
  check: (
    member: MemberFacts,
    known: NonNullable<MemberFacts[Field]>,
  ) => Iterable<Finding | Unknown>,
): Iterable<Finding | Unknown> {
  const missing: MemberFacts[] = [];
  for (const member of members) {
    const known = member[field];
    if (isUp(member) && known !== undefined) yield* check(member, known);
    else if (member.state !== "unstarted") missing.push(member);
  }
  const what = { status: "status", metrics: "metrics", sample: "metrics", reads: "reads" }[field];
  if (missing.length > 0) yield { unknown: `no ${what} from ${namesOf(missing)}` };
}
