// SPDX-License-Identifier: Apache-2.0

import { withoutCredentials } from "../../base/bucket-url.ts";
import { escapeForScreen } from "../../base/terminal-text.ts";
import type { MemberFacts } from "../diagnosis/index.ts";
import { countedBytes, isObserver, type MemberState, quotaOf } from "./member-state.ts";
import { growth } from "./metrics.ts";

export function memberFacts(member: MemberState, alarms: readonly string[]): MemberFacts {
  const { status, measured, measuredBefore } = member;
  return {
    id: member.id.toString(16),
    // A member that has not started is named by its peer URL, without the scheme.
    name: withoutCredentials(`//${member.name}`).slice("//".length),
    isLearner: member.isLearner,
    isObserver: isObserver(member) || undefined,
    state: member.presence,
    problem: withoutCredentials(member.problem),
    peerUrl: withoutCredentials(escapeForScreen(member.peerUrls[0] ?? "URL")),
    clientUrls: member.urls.map((url) => withoutCredentials(escapeForScreen(url))),
    alarms,
    status: status && {
      version: escapeForScreen(status.version),
      leader: status.leader === 0n ? undefined : status.leader.toString(16),
      index: status.raftIndex,
      appliedIndex: status.raftAppliedIndex,
      revision: status.header?.revision,
      isIdle: member.isIdle,
      usedBytes: countedBytes(member),
      freeBytes: status.dbSize - status.dbSizeInUse,
      quotaBytes: quotaOf(member),
      latencyMs: member.answerMs,
    },
    metrics: measured && {
      ...measured.metrics,
      // A slow response tells no time.
      clockAheadMs: measured.metrics.clockAheadMs ?? measuredBefore?.metrics.clockAheadMs,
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
    senders: [...measured.metrics.receivedBytes]
      .filter(([id, bytes]) => bytes !== (measuredBefore.metrics.receivedBytes.get(id) ?? 0))
      .map(([id]) => id),
  };
}
