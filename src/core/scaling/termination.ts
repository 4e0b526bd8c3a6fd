// SPDX-License-Identifier: Apache-2.0

import { majorityOf } from "../../base/majority.ts";

/** What a terminating pod knows. Pods are given by their ordinals, and the lists include this one. */
export interface TerminationView {
  readonly own: number;
  /** With learners. */
  readonly members: number;
  readonly ready: readonly number[];
  readonly terminating: readonly number[];
}

/** `no quorum`: there is none to keep, unless this is only an election or a slow response. */
export type TerminationStep = "stop" | "no quorum" | "wait";

/** Whether the server of a terminating pod may stop. */
export function terminationStep(view: TerminationView): TerminationStep {
  const { own, members, ready, terminating } = view;
  // No lower number of pods but 0 terminates pod 0, so the whole cluster is being stopped.
  if ([0, ...ready].every((ordinal) => terminating.includes(ordinal))) return "stop";
  // One of the members may be a learner.
  if (ready.length < majorityOf(members - 1)) return "no quorum";
  const staying = ready.filter((ordinal) => ordinal < own || !terminating.includes(ordinal));
  return staying.length >= majorityOf(members) || !ready.includes(own) ? "stop" : "wait";
}
