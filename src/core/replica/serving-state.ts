// SPDX-License-Identifier: Apache-2.0
//
// Decides whether this member can serve, or its clients should use another one (ADR 75).
// Raft does not depend on it. With an election timeout of 1 s, when a member is cut off:
//
//   0.3 s  `waiting`: a write could be lost now, but the others may be no better off, as in an election.
//   2.2 s  `isolated`: if the leader had failed, the member would have noticed an election by now.
//   later  `serving`, once it exchanges heartbeats with a leader again.

import {
  DOUBT_TICKS_MIN,
  DOUBT_TIMEOUTS,
  ISOLATED_TIMEOUTS,
  RECOVERY_TIMEOUTS,
  REPORT_TIMEOUTS,
} from "../redirect/index.ts";
import { isSlowerThanQuorum, SLOWER_FACTOR, type StallOptions } from "./stalls.ts";

/** Why a member redirects its clients. The keys are labels of metrics. */
export const REDIRECT_REASONS = {
  stalled: "its disk is stalled",
  isolated: "it reaches neither a leader nor a quorum",
  unreachable: "the leader does not receive its messages",
  lagging: "it is far behind the leader",
  /** The server decides this one, and only for writes. */
  compacting: "it is at its quota until its compaction has caught up",
} as const;

export type RedirectReason = keyof typeof REDIRECT_REASONS;
export type ServingState = "serving" | "waiting" | RedirectReason;

/**
 * What a leader reports to a follower about that follower; a heartbeat's `logTerm` has the index.
 * `no-quorum` is `unreachable` from a leader that lacks the responses of a quorum, and may have the fault itself.
 */
export const LEADER_REPORTS = ["none", "unreachable", "lagging", "no-quorum"] as const;
export type LeaderReport = (typeof LEADER_REPORTS)[number];

/** Times are counted in ticks, so a pause of this process is not taken for the silence of others. */
export interface Symptoms {
  /** Whether this member is a voter, and the other voters are a quorum without it. */
  readonly isDispensable: boolean;
  readonly hasLeader: boolean;
  /** Since the last heartbeat of a leader or, at a leader, since a quorum has responded. */
  readonly unconfirmedMs: number;
  /** Since the last such confirmation, or contact with a quorum in an election. */
  readonly aloneMs: number;
  readonly report: LeaderReport;
  /** From the first to the last heartbeat with this report, so that of a failed leader does not age. */
  readonly reportMs: number;
  /** For how long it has been unable to store entries. The quorum does not report its wait for apply. */
  readonly diskMs: number;
  /** The longest wait for the disk that has recently ended. */
  readonly usualDiskMs: number;
  /** Since the end of the stall or the report for which it redirects. */
  readonly recoveredMs: number;
  /** How long the fastest quorum has recently needed to store entries. */
  readonly quorumWaitMs: number;
}

export function isRedirecting(state: ServingState): state is RedirectReason {
  return state !== "serving" && state !== "waiting";
}

/** For the server log, health checks and clients' errors. */
export function redirectText(reason: RedirectReason): string {
  return `this member redirects its clients, because ${REDIRECT_REASONS[reason]}`;
}

export function doubtTicks(electionTicks: number): number {
  return Math.max(Math.round(DOUBT_TIMEOUTS * electionTicks), DOUBT_TICKS_MIN);
}

export function servingState(
  before: ServingState,
  now: Symptoms,
  { electionTicks, tickMs }: StallOptions,
): ServingState {
  if (!now.isDispensable) return "serving";
  const timeouts = (count: number): number => Math.round(count * electionTicks) * tickMs;
  const { report, diskMs, quorumWaitMs } = now;
  if (isSlowerThanQuorum(diskMs, quorumWaitMs, timeouts(1))) return "stalled";
  if (now.aloneMs >= timeouts(ISOLATED_TIMEOUTS)) return "isolated";
  if (isRedirecting(before) && now.recoveredMs < timeouts(RECOVERY_TIMEOUTS)) return before;
  const isReported = report === "unreachable" || report === "lagging";
  if (isReported && now.reportMs >= timeouts(REPORT_TIMEOUTS)) return report;

  const doubtMs = doubtTicks(electionTicks) * tickMs;
  const isUnconfirmed = !now.hasLeader || now.unconfirmedMs >= doubtMs;
  if (isRedirecting(before) && (isUnconfirmed || report !== "none")) return before;
  if (isUnconfirmed || report === "unreachable" || report === "no-quorum") return "waiting";
  // On a disk that is always slow, holding a write would only make it miss a sync.
  const usualMs = SLOWER_FACTOR * Math.max(quorumWaitMs, now.usualDiskMs);
  return diskMs >= Math.max(doubtMs, usualMs) ? "waiting" : "serving";
}
