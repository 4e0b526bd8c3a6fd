// SPDX-License-Identifier: Apache-2.0

import { type RolloutPod, rolloutStep } from "../core/scaling/index.ts";
import type { Pod, Pods } from "./pods.ts";
import { memberMetrics, readinessProblem } from "./probes.ts";
import type { Status } from "./status-server.ts";

interface Observation extends Pick<RolloutPod, "state" | "isServing" | "isLeader"> {
  /** 0 if the pod does not say. */
  readonly members: number;
  /** Whether the kubelet or the probe has found it ready, which proves a quorum. */
  readonly hasQuorum: boolean;
  readonly problem: string | undefined;
}

const DONE: Status = { kind: "done", text: "all pods are ready and up to date" };
const identity = (pod: Pod | undefined): string => `${pod?.uid} ${pod?.isTerminating}`;
const waiting = (reason: string): Status => ({ kind: "wait", text: `waiting: ${reason}` });

/** Restarts the pods whose template is outdated, by the update strategy that the StatefulSet has now. */
export class Rollout {
  readonly #pods: Pods;
  readonly #metricsUrls: readonly string[];
  #quorumSeenMs = performance.now();
  #unreadySeenMs = performance.now();

  constructor(pods: Pods, metricsUrls: readonly string[]) {
    this.#pods = pods;
    this.#metricsUrls = metricsUrls;
  }

  /** @param hash of the template that is expected, since Helm changes the StatefulSet last */
  async step(hash?: string): Promise<Status> {
    const template = await this.#pods.template();
    const { revision, isRollingUpdate, partition } = template;
    if (revision === undefined || (hash !== undefined && hash !== template.hash)) {
      return waiting("the StatefulSet has not been updated yet");
    }
    const count = Math.min(template.pods, this.#metricsUrls.length);
    const before = await this.#pods.list(count);
    const isCurrent = (pod: Pod, at: number) => pod.revision === revision || at < partition;
    if (before.every((pod, at) => pod?.isReady && !pod.isTerminating && isCurrent(pod, at))) {
      this.#quorumSeenMs = this.#unreadySeenMs = performance.now();
      return DONE;
    }
    const seen = await Promise.all(before.map((pod, ordinal) => this.#observe(pod, ordinal)));
    // Probes take up to seconds, in which a pod may have been deleted.
    const pods = await this.#pods.list(count);
    if (pods.map(identity).join() !== before.map(identity).join())
      return waiting("pods are changing");
    const nowMs = performance.now();
    if (seen.some(({ hasQuorum }) => hasQuorum)) this.#quorumSeenMs = nowMs;
    if (seen.some(({ state }) => state !== "ready")) this.#unreadySeenMs = nowMs;
    const members = Math.max(...seen.map((each) => each.members));
    const step = rolloutStep({
      revision,
      isRollingUpdate,
      pods: seen.map((each, ordinal) => {
        const pod = pods[ordinal];
        const isTerminating = pod?.isTerminating === true;
        const isOutdated = pod !== undefined && !isCurrent(pod, ordinal);
        return { ...each, ordinal, isTerminating, revision: isOutdated ? pod.revision : revision };
      }),
      members,
      outageMs: nowMs - this.#quorumSeenMs,
      readyMs: nowMs - this.#unreadySeenMs,
    });
    if (step.kind === "done") return DONE;
    if (step.kind === "wait") {
      const problem = step.pod && seen[step.pod.ordinal]?.problem;
      return waiting(problem === undefined ? step.reason : `${step.reason} (${problem})`);
    }
    const { ordinal, state } = step.pod;
    const pod = pods[ordinal] as Pod;
    // A budget would block the restart of an unready pod, or of the only one, for good.
    if (state === "ready" && members > 1) await this.#pods.evict(ordinal, pod);
    else await this.#pods.delete(ordinal, pod);
    return { kind: "acted", text: `restarted pod ${ordinal}, which was ${state}` };
  }

  async #observe(pod: Pod | undefined, ordinal: number): Promise<Observation> {
    if (pod?.isServerRunning !== true) {
      const problem = pod === undefined ? "it is being replaced" : pod.problem;
      return {
        state: "down",
        isServing: false,
        isLeader: false,
        members: 0,
        hasQuorum: false,
        problem,
      };
    }
    const url = this.#metricsUrls[ordinal] ?? "";
    const [unready, metrics] = await Promise.all([readinessProblem(url), memberMetrics(url)]);
    const isUnreachable = metrics?.connectedPeers === 0 && metrics.members > 2;
    const unreachable = isUnreachable ? "no peer is connected in both directions" : undefined;
    const problem = pod.isTerminating
      ? "it is terminating"
      : (unready ?? unreachable ?? pod.problem);
    const isServing = metrics !== undefined && (unready ?? unreachable) === undefined;
    const isReady = isServing && pod.isReady && problem === undefined;
    return {
      state: isReady ? "ready" : metrics?.isLearner ? "down" : "unready",
      isServing,
      isLeader: metrics?.isLeader === true,
      members: metrics?.members ?? 0,
      hasQuorum: pod.isReady || unready === undefined,
      problem,
    };
  }
}
