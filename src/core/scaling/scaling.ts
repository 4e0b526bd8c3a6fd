// SPDX-License-Identifier: Apache-2.0

import { majorityOf } from "../../base/majority.ts";

/** Longer than an election or a pod's restart, which should not start the pods of removed members. */
export const OUTAGE_MS_MAX = 60_000;

export interface PodMember {
  readonly id: bigint;
  /** Of the pod at its peer URL; undefined if it is not one of this StatefulSet. */
  readonly ordinal: number | undefined;
  /** Whether it votes and completes linearizable reads. */
  readonly isReady: boolean;
  readonly isLeader: boolean;
}

export interface ScalingView {
  /** The requested number of members. */
  readonly size: number;
  /** The StatefulSet's `replicas`. */
  readonly pods: number;
  /** The highest ordinal that has a data volume, plus one. */
  readonly volumes: number;
  /** Whether the installation has recorded that it has a cluster. */
  readonly isCreated: boolean;
  /** From a linearizable read; undefined if that failed. */
  readonly members: readonly PodMember[] | undefined;
  /** For how long that read has been failing. */
  readonly outageMs: number;
}

export type ScalingStep =
  /** Record a cluster of an earlier installation, so that pod 0 creates none. */
  | { readonly kind: "record" }
  | { readonly kind: "scale"; readonly pods: number }
  | { readonly kind: "add"; readonly ordinal: number }
  | { readonly kind: "remove"; readonly member: PodMember }
  | { readonly kind: "moveLeader"; readonly from: PodMember; readonly to: PodMember }
  | { readonly kind: "wait"; readonly reason: string }
  | { readonly kind: "done" };

const wait = (reason: string): ScalingStep => ({ kind: "wait", reason });

/** The next step towards `size` members, in the pods with the lowest ordinals. */
export function scalingStep(view: ScalingView): ScalingStep {
  const { size, pods, members } = view;
  if (members === undefined) return stepWithoutQuorum(view);
  if (!view.isCreated) return { kind: "record" };
  const listed = members.flatMap(({ ordinal }) => ordinal ?? []).sort((a, b) => a - b);
  const needed = (listed.at(-1) ?? 0) + 1;
  if (pods < needed) return { kind: "scale", pods: needed };
  if (listed.length < members.length) {
    return wait("a member's peer URL is not that of a pod: remove that member");
  }
  if (pods > Math.max(needed, size)) return { kind: "scale", pods: Math.max(needed, size) };

  const surplus = members
    .filter(({ ordinal = 0 }) => ordinal >= size)
    .sort((a, b) => (b.ordinal ?? 0) - (a.ordinal ?? 0));
  const unready = members.filter(({ isReady }) => !isReady);
  if (unready.length > 0) {
    // A surplus member may never become ready, and the quorum gains from its removal.
    const failed = surplus.find(({ isReady }) => !isReady);
    const isSafe =
      unready.every((member) => surplus.includes(member)) &&
      members.length - unready.length >= majorityOf(members.length - 1);
    if (failed !== undefined && isSafe) return removal(failed, members, surplus);
    return wait(
      `not ready: pod ${unready
        .map(({ ordinal }) => ordinal)
        .sort()
        .join(", ")}`,
    );
  }
  for (let ordinal = 0; ordinal < size; ordinal++) {
    if (!listed.includes(ordinal)) return { kind: "add", ordinal };
  }
  return surplus[0] === undefined ? { kind: "done" } : removal(surplus[0], members, surplus);
}

/**
 * How far to go now from `pods` towards `wanted`. A new StatefulSet cannot create a pod while an earlier
 * one's pod has the name, and Kubernetes retries only after up to 17 minutes. A change of `replicas` ends
 * that pause, so it is saved for the moment at which the name is free.
 */
export function nextPodCount(pods: number, wanted: number, isTaken: readonly boolean[]): number {
  // Kubernetes creates no other pod while it cannot create pod 0.
  if (isTaken[0]) return Math.min(pods, wanted);
  let count = wanted;
  while (count > pods && isTaken[count - 1]) count--;
  return count;
}

/** A leader that removes itself may stop before the only other voter learns of the commit. */
function removal(
  member: PodMember,
  members: readonly PodMember[],
  surplus: readonly PodMember[],
): ScalingStep {
  if (!member.isLeader) return { kind: "remove", member };
  const to = members.find((other) => !surplus.includes(other)) ?? members.find((m) => m.isReady);
  return to === undefined ? wait("no member can lead") : { kind: "moveLeader", from: member, to };
}

/** Only starts pods: any volume may belong to a voter. */
function stepWithoutQuorum({ size, pods, volumes, isCreated, outageMs }: ScalingView): ScalingStep {
  // Further pods would get volumes, which pod 0 takes for those of an earlier cluster.
  if (!isCreated && volumes <= 1) {
    return pods === 0 ? { kind: "scale", pods: 1 } : wait("pod 0 has not started a cluster yet");
  }
  const needed = isCreated && outageMs < OUTAGE_MS_MAX ? size : Math.max(size, volumes);
  return pods < needed ? { kind: "scale", pods: needed } : wait("no quorum responds");
}
