// SPDX-License-Identifier: Apache-2.0

import { majorityOf } from "../../base/majority.ts";

/**
 * What the Kubernetes API says about a terminating pod.
 *
 * - `deleted`: its StatefulSet is being deleted, or has no replicas.
 * - `revoked`: its token is rejected, so its account or the pod's own object has been deleted.
 * - `unknown`: the pod will be replaced, or the API does not say.
 */
export type Fate = "deleted" | "revoked" | "unknown";

/**
 * What a terminating pod knows. Pods are given by their ordinals.
 * A pod that does not respond in time is in no list.
 */
export interface TerminationView {
  readonly own: number;
  readonly voters: number;
  readonly ready: readonly number[];
  readonly terminating: readonly number[];
  readonly notTerminating: readonly number[];
  /** Whether its server is known to be part of no quorum: not started, a learner, or without a leader. */
  readonly isOutsideQuorum: boolean;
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
  /** Only the end of the grace period stops the server. */
  needed: Number.POSITIVE_INFINITY,
} as const;

export type TerminationState = keyof typeof STEADY_MS_MIN;

/** Why the server of a terminating pod may stop, and for how long that must have been so. */
export function terminationStep(view: TerminationView): {
  finding: TerminationState;
  steadyMs: number;
} {
  const finding = findingOf(view);
  return { finding, steadyMs: STEADY_MS_MIN[finding] };
}

function findingOf(view: TerminationView): TerminationState {
  const { own, voters, ready, terminating, notTerminating, fate } = view;
  const quorum = majorityOf(voters);
  const peers = ready.filter((ordinal) => ordinal !== own);
  // The lowest terminating pod goes first, because a new StatefulSet creates no pod before the lower ones.
  const waitsForOwn = (ordinal: number) => ordinal > own && terminating.includes(ordinal);
  const staying = peers.filter(
    (ordinal) => waitsForOwn(ordinal) || notTerminating.includes(ordinal),
  );
  // A single voter has no other member to wait for. Two voters wait for the third, which is
  // joining.
  if (staying.length >= quorum || voters === 1) return "replaceable";
  // Pods that outlive their StatefulSet were orphaned on purpose, and still need their quorum.
  const isOrphaned = peers.some((ordinal) => notTerminating.includes(ordinal));
  if (fate === "deleted" && !isOrphaned) return "shutdown";
  // An account may have been re-created. An uninstallation also deletes the Service, and so the pods' names.
  if (fate === "revoked" && peers.length === 0) return "shutdown";
  if (ready.includes(own)) return "needed";
  // No other terminating pod counts on a server that is not ready.
  return view.isOutsideQuorum || peers.length >= quorum ? "outside the quorum" : "needed";
}
