// SPDX-License-Identifier: Apache-2.0

import { majorityOf } from "../../base/majority.ts";

/**
 * What the Kubernetes API says about a terminating pod.
 *
 * - `deleted`: its StatefulSet or its namespace is being deleted, or the StatefulSet has no replicas.
 * - `revoked`: its token is rejected, so its account or the pod's own object has been deleted.
 * - `unknown`: the pod will be replaced, or the API does not say.
 */
export type Fate = "deleted" | "revoked" | "unknown";

/**
 * What a terminating pod knows. Pods are given by their ordinals, and the lists include this one.
 * A pod that does not respond in time is in no list.
 */
export interface TerminationView {
  readonly own: number;
  readonly voters: number;
  readonly ready: readonly number[];
  /** Pods that respond that they are not ready. */
  readonly unready: readonly number[];
  readonly terminating: readonly number[];
  readonly notTerminating: readonly number[];
  /** Whether its server is known to be part of no quorum: not started, a learner, or without a leader. */
  readonly isOutsideQuorum: boolean;
  /** Whether its server has committed an entry since the previous view, which proves a quorum. */
  readonly isCommitting: boolean;
  /** A lower bound of the other voters with which its server has Raft streams. */
  readonly connectedVoters: number;
  readonly fate: Fate;
}

/** For how long each finding must hold without interruption before the server stops. */
const STEADY_MS_MIN = {
  /** Longer than a server stays ready after its hook has ended; Services drop the pod meanwhile. */
  replaceable: 3000,
  /** Longer than a tool takes to re-create a StatefulSet, or the controller to restore its replicas. */
  shutdown: 5000,
  /** Longer than an election. */
  "outside the quorum": 10_000,
  /** Applies once for each pod from the highest down to this one, so that they stop in that order. */
  "ports blocked": 20_000,
  /** Nothing is ready or commits, but an overloaded cluster may recover. */
  outage: 60_000,
  needed: Number.POSITIVE_INFINITY,
} as const;

export type Finding = keyof typeof STEADY_MS_MIN;

/** Why the server of a terminating pod may stop, and for how long that must have been so. */
export function terminationStep(view: TerminationView): { finding: Finding; steadyMs: number } {
  const finding = findingOf(view);
  const turns = finding === "ports blocked" ? Math.max(view.voters - view.own, 1) : 1;
  return { finding, steadyMs: turns * STEADY_MS_MIN[finding] };
}

function findingOf(view: TerminationView): Finding {
  const { own, voters, ready, notTerminating, fate } = view;
  const quorum = majorityOf(voters);
  const peers = ready.filter((ordinal) => ordinal !== own);
  // The lowest terminating pod goes first, because a new StatefulSet creates no pod before the lower ones.
  const staying = peers.filter((ordinal) => ordinal > own || notTerminating.includes(ordinal));
  // The only voter has nobody to wait for. Two voters wait for the third, which is joining.
  if (staying.length >= quorum || voters === 1) return "replaceable";
  // Pods that outlive their StatefulSet were orphaned on purpose, and still need their quorum.
  const isOrphaned = peers.some((ordinal) => notTerminating.includes(ordinal));
  if (fate === "deleted" && !isOrphaned) return "shutdown";
  // An account may have been re-created. An uninstallation also deletes the Service, and so the pods' names.
  if (fate === "revoked" && peers.length === 0) return "shutdown";
  if (ready.includes(own)) return arePortsBlocked(view, peers) ? "ports blocked" : "needed";
  // No other terminating pod counts on a server that is not ready.
  if (view.isOutsideQuorum || peers.length >= quorum) return "outside the quorum";
  return peers.length > 0 || view.isCommitting ? "needed" : "outage";
}

/** Whether the other members look like a quorum, but a network policy or DNS hides their pods' state. */
function arePortsBlocked(view: TerminationView, peers: readonly number[]): boolean {
  const { own, voters, unready, terminating, connectedVoters } = view;
  if (terminating.some((ordinal) => ordinal !== own)) return false;
  const isAnyResponding = peers.length + unready.length > 0;
  return (isAnyResponding ? peers.length : connectedVoters) >= majorityOf(voters);
}
