// SPDX-License-Identifier: Apache-2.0

import { errorText } from "../base/error-text.ts";
import { nextPodCount, type PodMember, scalingStep } from "../core/scaling/index.ts";
import { MemberListError, PodCluster, type PodClusterOptions } from "./pod-cluster.ts";
import type { Pods } from "./pods.ts";
import type { Release, Scale } from "./release.ts";
import type { Status } from "./status-server.ts";

/** Recorded in place of a token for a cluster that an earlier installation created. */
const FOUND = "earlier";

export interface ScalerOptions extends PodClusterOptions {
  readonly release: Release;
  readonly pods: Pods;
  readonly log: (text: string) => void;
}

const acted = (text: string): Status => ({ kind: "acted", text });

/** Changes members and pods towards the requested size. */
export class Scaler {
  readonly #options: ScalerOptions;
  readonly #cluster: PodCluster;
  #quorumSeenMs = performance.now();

  constructor(options: ScalerOptions) {
    this.#options = options;
    this.#cluster = new PodCluster(options);
  }

  async step(): Promise<Status> {
    try {
      return await this.#step();
    } catch (error) {
      this.#cluster.disconnect();
      throw error;
    }
  }

  async #step(): Promise<Status> {
    const { release, log } = this.#options;
    const cluster = this.#cluster;
    // Before the members, so that setting the pods fails if another controller has done so since.
    const scale = await release.scale();
    const { members, error } = await this.#members(scale.pods);
    const volumes = members === undefined ? await release.volumes() : 0;
    const settings = await release.settings();
    if (members !== undefined && (await cluster.enableAuth())) log("enabled authentication");
    const step = scalingStep({
      size: settings.size,
      isCreated: settings.created !== undefined,
      pods: scale.pods,
      volumes,
      members,
      outageMs: performance.now() - this.#quorumSeenMs,
    });
    switch (step.kind) {
      case "record":
        await release.write(settings.record, { created: FOUND });
        return acted("found the cluster of an earlier installation");
      case "scale":
        return this.#scale(scale, step.pods);
      case "add":
        await cluster.add(step.ordinal);
        return acted(`added the member of pod ${step.ordinal}`);
      case "remove":
        await cluster.remove(step.member, members ?? []);
        return acted(`removed the member of pod ${step.member.ordinal}`);
      case "moveLeader":
        await cluster.moveLeader(step.from, step.to);
        return acted(`moved the leadership to pod ${step.to.ordinal}`);
      case "wait":
        return { kind: "wait", text: `waiting: ${withCause(step.reason, error)}` };
      case "done":
        return { kind: "done", text: `all members are ready: ${settings.size}` };
    }
  }

  async #scale(scale: Scale, wanted: number): Promise<Status> {
    const pods = await this.#options.pods.list(wanted);
    const isTaken = pods.map((pod) => (pod?.owner ?? scale.uid) !== scale.uid);
    const count = nextPodCount(scale.pods, wanted, isTaken);
    if (count === scale.pods) {
      const taken = isTaken.indexOf(true);
      return { kind: "wait", text: `waiting: pod ${taken} of an earlier StatefulSet still exists` };
    }
    await this.#options.release.setPods(scale, count);
    return acted(`set the number of pods to ${count}`);
  }

  async #members(count: number): Promise<{ members?: PodMember[]; error?: unknown }> {
    let members: PodMember[];
    try {
      members = await this.#cluster.members(count);
    } catch (error) {
      this.#cluster.disconnect();
      if (error instanceof MemberListError) this.#quorumSeenMs = performance.now();
      return { error };
    }
    this.#quorumSeenMs = performance.now();
    // The only step now is to remove a failed member, for which a terminating pod may be waiting.
    if (members.some(({ isReady }) => !isReady)) return { members };
    // A terminating pod is still ready for a while, but the quorum cannot count on it.
    const pods = await this.#options.pods.list(Math.min(count, this.#options.peerUrls.length));
    const stays = ({ ordinal = 0 }: PodMember) => pods[ordinal]?.isTerminating === false;
    return { members: members.map((each) => ({ ...each, isReady: each.isReady && stays(each) })) };
  }
}

function withCause(reason: string, error: unknown): string {
  if (error instanceof MemberListError) return error.message;
  return error === undefined ? reason : `${reason} (${errorText(error)})`;
}
