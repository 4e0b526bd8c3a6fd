// SPDX-License-Identifier: Apache-2.0

import { diagnose, type Finding } from "../../core/diagnosis/index.ts";
import { emptyRow, type Row, row } from "../row.ts";
import type { ClusterState } from "./cluster-state.ts";
import { factsOf } from "./facts.ts";
import type { MemberState } from "./member-state.ts";

/** What is wrong with a member and what to do, with a command that is ready to run. */
export interface Advice {
  readonly text: string;
  readonly command: string;
}

/** The findings of `etcdx doctor` about the quorum and about single members, the most urgent first. */
export function problemsOf(state: ClusterState, nowMs = Date.now()): Finding[] {
  return diagnose(factsOf(state, nowMs)).findings.filter(
    ({ severity, member, check }) => severity !== "info" && (member || check === "quorum"),
  );
}

/** The most urgent advice, which is that for the cluster if it has no quorum. */
export function adviceFor({ id }: MemberState, state: ClusterState): Advice | undefined {
  const found = problemsOf(state).find(({ member }) => !member || member.id === id.toString(16));
  return found && { text: found.advice, command: found.command };
}

/** The log entries that others have and this member has not applied yet. */
export function lagOf({ status }: MemberState, members: readonly MemberState[]): number {
  const index = Math.max(0, ...members.map((member) => member.status?.raftIndex ?? 0));
  return Math.max(index - (status?.raftAppliedIndex ?? index), 0);
}

export function adviceRows(advice: Advice | undefined): Row[] {
  if (advice === undefined) return [];
  return [emptyRow, row(` ${advice.text}`), row(`   ${advice.command}`, { bold: true })];
}
