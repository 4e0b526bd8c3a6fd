// SPDX-License-Identifier: Apache-2.0

import { majorityOf } from "../../base/majority.ts";

/**
 * What a terminating pod knows. Pods are given by their ordinals, and the lists include this one.
 * A pod that does not respond in time is in no list.
 */
export interface TerminationView {
  readonly own: number;
  /** With learners. */
  readonly members: number;
  readonly ready: readonly number[];
  readonly terminating: readonly number[];
  readonly notTerminating: readonly number[];
  /** Whether its server is known to be part of no quorum: not started, a learner, or without a leader. */
  readonly isOutsideQuorum: boolean;
}

/** `no quorum`: there is none to keep, unless this is an election. `unknown`: its server is slow or hangs. */
export type TerminationStep = "stop" | "no quorum" | "unknown" | "wait";

/** Whether the server of a terminating pod may stop. */
export function terminationStep(view: TerminationView): TerminationStep {
  const { own, members, ready, terminating, notTerminating } = view;
  const quorum = majorityOf(members);
  // No lower number of pods but 0 terminates pod 0, so the whole cluster is being stopped.
  const isShutdown = [0, ...ready].every((ordinal) => terminating.includes(ordinal));
  const staying = ready.filter((ordinal) => ordinal < own || notTerminating.includes(ordinal));
  if ((isShutdown ? ready : staying).length >= quorum) return "stop";
  if (ready.includes(own)) return "wait";
  return view.isOutsideQuorum ? "no quorum" : "unknown";
}
