// SPDX-License-Identifier: Apache-2.0

import { majorityOf } from "../../base/majority.ts";
import { OUTAGE_MS_MAX } from "./scaling.ts";

/** Lets Services add a restarted pod before the next one stops. */
export const READY_MS_MIN = 2000;

/** From worst to best. A pod that is `down` does not vote; one that is `unready` may. */
const STATES = ["down", "unready", "ready"] as const;

export interface RolloutPod {
  readonly ordinal: number;
  /** Of its template. A missing pod is down, with the revision that it will get. */
  readonly revision: string;
  /** A terminating pod is never ready, but its preStop hook may keep it serving. */
  readonly isTerminating: boolean;
  readonly state: (typeof STATES)[number];
  /** Whether its member completes reads. The pod may be unready all the same, as with a failed sidecar. */
  readonly isServing: boolean;
  readonly isLeader: boolean;
}

export interface RolloutView {
  /** Of the StatefulSet's template. */
  readonly revision: string;
  /** Whether Kubernetes restarts the ready pods. It leaves a failed pod until all higher ones are replaced. */
  readonly isRollingUpdate: boolean;
  readonly pods: readonly RolloutPod[];
  /** The highest number of members, with learners, that a pod reports. */
  readonly members: number;
  /** For how long no pod has been ready for anyone. */
  readonly outageMs: number;
  /** For how long all pods have been ready. */
  readonly readyMs: number;
}

export type RolloutStep =
  | { readonly kind: "restart"; readonly pod: RolloutPod }
  /** `pod` is the one that has to become ready. */
  | { readonly kind: "wait"; readonly reason: string; readonly pod?: RolloutPod }
  | { readonly kind: "done" };

const rank = ({ state }: RolloutPod): number => STATES.indexOf(state);

/** The next step towards ready pods that all have the StatefulSet's template. */
export function rolloutStep(seen: RolloutView): RolloutStep {
  const { revision, members } = seen;
  // A terminating pod that does not serve is about to try the new template.
  const pods = seen.pods.map((pod) =>
    pod.isTerminating && !pod.isServing ? { ...pod, revision, state: "down" as const } : pod,
  );
  const view = { ...seen, pods };
  const outdated = pods
    .filter((pod) => pod.revision !== revision && !pod.isTerminating)
    .sort((a, b) => rank(a) - rank(b) || +a.isLeader - +b.isLeader || b.ordinal - a.ordinal);
  const failed = outdated.find((pod) => pod.state !== "ready" && mayReplace(view, pod));
  if (failed !== undefined) return { kind: "restart", pod: failed };
  const unready = pods.filter(({ state }) => state !== "ready");
  const awaited =
    unready.find((pod) => pod.revision === revision && !pod.isServing) ??
    unready.find((pod) => !pod.isTerminating) ??
    unready[0];
  if (awaited !== undefined) {
    return { kind: "wait", reason: `pod ${awaited.ordinal} is not ready`, pod: awaited };
  }
  const [next] = outdated;
  if (next === undefined) return { kind: "done" };
  if (view.isRollingUpdate) return { kind: "wait", reason: "Kubernetes restarts the next pod" };
  if (members !== 1 && pods.length - 1 < majorityOf(members)) {
    return { kind: "wait", reason: `a restart would cost the quorum of ${members} members` };
  }
  if (view.readyMs < READY_MS_MIN) return { kind: "wait", reason: "all pods must stay ready" };
  return { kind: "restart", pod: next };
}

/** Whether a pod that is not ready loses nothing by the new template. */
function mayReplace({ revision, pods, members, outageMs }: RolloutView, pod: RolloutPod): boolean {
  const isOutage = outageMs >= OUTAGE_MS_MAX;
  // A terminating pod stays only as long as the serving members are no quorum without it.
  const stays = (each: RolloutPod) => each.isServing && !(each.isTerminating && pod.isServing);
  const others = pods.filter((each) => each !== pod && stays(each)).length;
  // A member that serves without the only other one is the only voter.
  const hasOneVoter = pod.isServing ? members === 1 : members === 2 && others === 1;
  const mayStop = hasOneVoter || others >= majorityOf(members);
  if (pod.state === "unready" && !mayStop && !isOutage) return false;
  // A pod that waits to stop says nothing about a template, and may be waiting for this very pod.
  const having = (wanted: string) =>
    pods.filter((each) => each.revision === wanted && !(each.isTerminating && each.isServing));
  const updated = having(revision);
  if (updated.length === 0 || updated.some(({ state }) => state === "ready")) return true;
  const gain = Math.max(...updated.map(rank)) - Math.max(...having(pod.revision).map(rank));
  return gain > 0 || (gain === 0 && isOutage);
}
