// SPDX-License-Identifier: Apache-2.0

import {
  type ClusterState,
  countedBytes,
  fileBytesOf,
  type MemberState,
  quotaOf,
  roleOf,
} from "../../doctor/facts/index.ts";
import { lagOf, problemsOf, redirectReasonOf } from "./member-advice.ts";
import { statusLine, type Word } from "./status-line.ts";

const STATUS: Readonly<Record<Word, string>> = {
  HEALTHY: "healthy",
  DEGRADED: "degraded",
  "NO QUORUM": "no-quorum",
  ASKING: "unknown",
  UNKNOWN: "unknown",
};

/** The output of `top --once -w json`. Every field is always present; what is unknown is null. */
export function clusterJson(state: ClusterState): object {
  const { word, text } = statusLine(state);
  const { members } = state;
  const lastBackupMs = Math.max(
    0,
    ...members.map((each) => each.measured?.metrics.lastBackupMs ?? 0),
  );
  return {
    status: STATUS[word],
    summary: text,
    leader: state.leader?.name ?? null,
    revision: state.revision || null,
    alarms: [...new Set(state.alarms.map(({ name }) => name))],
    diverged: state.comparison?.diverged ?? [],
    lastBackup: lastBackupMs === 0 ? null : new Date(lastBackupMs).toISOString(),
    advice: problemsOf(state).map(({ member, advice, command, remedy }) => {
      return { member: member?.name ?? null, text: advice, command, remedy: remedy ?? null };
    }),
    members: members.map((member) => memberFields(member, state)),
  };
}

function memberFields(member: MemberState, state: ClusterState) {
  const { status } = member;
  const ifKnown = <T>(value: T): T | null => (status === undefined ? null : value);
  return {
    name: member.name,
    // A number would lose digits in most JSON parsers.
    id: member.id.toString(16),
    state: member.presence,
    role: roleOf(member) ?? null,
    clientURLs: member.urls,
    version: status?.version ?? null,
    etcdxVersion: member.measured?.metrics.release ?? null,
    latencyMs: ifKnown(Math.round(member.answerMs * 1000) / 1000),
    entriesBehind: ifKnown(lagOf(member, state.members)),
    usedBytes: ifKnown(countedBytes(member)),
    quotaBytes: quotaOf(member) ?? null,
    fileBytes: fileBytesOf(member) ?? null,
    alarms: state.alarmsOf(member.id),
    backupFailing: member.measured?.metrics.isBackupFailing ?? null,
    corruptFile: member.measured?.metrics.corruptFile ?? null,
    redirectReason: redirectReasonOf(member) ?? null,
    error: member.problem || null,
  };
}
