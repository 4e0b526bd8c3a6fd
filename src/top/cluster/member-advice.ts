// SPDX-License-Identifier: Apache-2.0

import { type Diagnosis, type DoctorFinding, diagnose } from "../../doctor/diagnosis/index.ts";
import { type ClusterState, isObserver, type MemberState } from "../../doctor/facts/index.ts";
import { type Row, row } from "../row.ts";
import { wrapWords } from "../text.ts";

/** The warnings and critical findings of `etcdx doctor`, the most urgent first. */
export function problemsOf(state: ClusterState): Diagnosis["findings"] {
  const isAsking = state.members.some((one) => one.presence === "unknown" && !isObserver(one));
  if (isAsking && state.leader === undefined) return [];
  const { findings } = diagnose(state.facts(Date.now()));
  return findings.filter(({ severity }) => severity !== "info");
}

/** The most urgent finding about the member or the cluster. */
export function adviceFor({ id }: MemberState, state: ClusterState): DoctorFinding | undefined {
  return problemsOf(state).find(({ member }) => !member || member.id === id.toString(16));
}

/** The log entries that others have and this member has not applied yet. */
export function lagOf({ status }: MemberState, members: readonly MemberState[]): number {
  const index = Math.max(0, ...members.map((member) => member.status?.raftIndex ?? 0));
  return Math.max(index - (status?.raftAppliedIndex ?? index), 0);
}

/** Why the member redirects its clients. The last metrics of a member that is down do not count. */
export function redirectReasonOf({ presence, measured }: MemberState): string | undefined {
  return presence === "down" ? undefined : measured?.metrics.redirectReason;
}

/** A text and its command. No part of the command is cut off, since the user may copy it. */
export function adviceRows(text: string, command: string, columns: number): Row[] {
  const parts =
    command.match(new RegExp(`.{1,${columns - 4}}(?: |$)|.{${columns - 4}}`, "gu")) ?? [];
  return [
    ...wrapWords(` ${text}`, columns, 1).map((line) => row(line)),
    ...parts.map((part) => row(`   ${part}`, { bold: true })),
  ];
}
