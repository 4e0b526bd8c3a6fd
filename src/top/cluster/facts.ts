// SPDX-License-Identifier: Apache-2.0

import { withoutCredentials } from "../../base/bucket-url.ts";
import { FACTS_FORMAT, type Facts, type MemberFacts } from "../../core/diagnosis/index.ts";
import { escapeForTerminal } from "../text.ts";
import type { ClusterState } from "./cluster-state.ts";
import { countedBytes, type MemberState, type Presence, quotaOf } from "./member-state.ts";
import { growth } from "./metrics.ts";

export const MEMBER_STATE: Readonly<Record<Presence, MemberFacts["state"]>> = {
  answers: "up",
  silent: "down",
  remote: "unreachable",
  new: "unstarted",
  asked: "unknown",
};

/** What polling has found, for a diagnosis. */
export function factsOf(state: ClusterState, atMs: number): Facts {
  const { problem, members } = state;
  return {
    format: FACTS_FORMAT,
    atMs,
    problem: withoutCredentials(problem || (members.length === 0 ? "no member has responded" : "")),
    leader: state.leader?.id.toString(16),
    revision: state.revision,
    members: members.map((member) => memberFacts(member, state)),
    diverged: state.diverged,
    certificates: [],
    scan: undefined,
  };
}

function memberFacts(member: MemberState, state: ClusterState): MemberFacts {
  const { status, measured } = member;
  const metrics = measured?.metrics;
  return {
    id: member.id.toString(16),
    // A member that has not started is named by its peer URL, without the scheme.
    name: withoutCredentials(`//${member.name}`).slice("//".length),
    isLearner: member.isLearner,
    state: MEMBER_STATE[member.presence],
    problem: withoutCredentials(member.problem),
    peerUrl: withoutCredentials(escapeForTerminal(member.peerUrls[0] ?? "URL")),
    alarms: state.alarmsOf(member.id),
    status: status && {
      version: escapeForTerminal(status.version),
      leader: status.leader === 0n ? undefined : status.leader.toString(16),
      index: status.raftIndex,
      appliedIndex: status.raftAppliedIndex,
      usedBytes: countedBytes(member),
      quotaBytes: quotaOf(member),
      latencyMs: member.answerMs,
    },
    metrics: metrics && {
      ...metrics.facts,
      isEtcdx: metrics.isEtcdx,
      clockAheadMs: metrics.clockAheadMs,
      peers: metrics.peers && [...metrics.peers].map((id) => id.toString(16)),
      corruptFile: metrics.corruptFile && escapeForTerminal(metrics.corruptFile),
      disk: metrics.disk,
      isBackupFailing: metrics.isBackupFailing === true,
      lastBackupMs: metrics.lastBackupMs,
    },
    sample: sampleOf(member),
    reads: undefined,
  };
}

function sampleOf({ measured, measuredBefore }: MemberState): MemberFacts["sample"] {
  if (measured === undefined || measuredBefore === undefined) return undefined;
  const [now, before] = [measured.metrics.totals, measuredBefore.metrics.totals];
  return {
    ms: measured.atMs - measuredBefore.atMs,
    walSyncs: growth(now.walSyncs, before.walSyncs),
    walSyncMs: growth(now.walSyncMs, before.walSyncMs),
    grownBytes: now.usedBytes && before.usedBytes && now.usedBytes - before.usedBytes,
  };
}
