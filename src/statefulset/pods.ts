// SPDX-License-Identifier: Apache-2.0

import type { KubernetesApi, Metadata } from "./kubernetes-api.ts";

const SERVER_CONTAINER = "etcd";
/** Of a container's last message, which may be 2 kB of its log. */
const PROBLEM_LENGTH_MAX = 400;

export interface Pod {
  readonly uid: string;
  /** The UID of its StatefulSet; undefined for an orphan. */
  readonly owner: string | undefined;
  readonly revision: string;
  readonly isTerminating: boolean;
  readonly isServerRunning: boolean;
  readonly isReady: boolean;
  /** Why it is not scheduled, or why a container does not run. */
  readonly problem: string | undefined;
}

export interface Template {
  /** Undefined until Kubernetes has seen the latest change. */
  readonly revision: string | undefined;
  /** The chart's hash of it. */
  readonly hash: string | undefined;
  readonly pods: number;
  /** Whether Kubernetes restarts the ready pods itself. */
  readonly isRollingUpdate: boolean;
  /** Pods below this ordinal keep their template, also if they are deleted. */
  readonly partition: number;
}

interface StatefulSetObject {
  readonly metadata: Metadata;
  readonly spec: {
    readonly replicas: number;
    readonly updateStrategy: {
      readonly type: string;
      readonly rollingUpdate?: { readonly partition?: number };
    };
  };
  readonly status?: { readonly observedGeneration?: number; readonly updateRevision?: string };
}

type ContainerState = Partial<
  Record<
    "running" | "waiting" | "terminated",
    { readonly reason?: string; readonly message?: string }
  >
>;

interface ContainerStatus {
  readonly name: string;
  readonly state?: ContainerState;
  readonly lastState?: ContainerState;
}

interface PodObject {
  readonly metadata: Metadata;
  readonly status?: {
    readonly conditions?: readonly Record<"type" | "status" | "message", string | undefined>[];
    readonly initContainerStatuses?: readonly ContainerStatus[];
    readonly containerStatuses?: readonly ContainerStatus[];
  };
}

/** The pods of a StatefulSet, as Kubernetes sees them. */
export class Pods {
  readonly #api: KubernetesApi;
  readonly #name: string;

  constructor(api: KubernetesApi, name: string) {
    this.#api = api;
    this.#name = name;
  }

  async template(): Promise<Template> {
    const set = await this.#api.get<StatefulSetObject>(`statefulsets/${this.#name}`);
    const { metadata, spec, status } = set;
    const isSeen = status?.observedGeneration === metadata.generation;
    return {
      revision: isSeen ? status?.updateRevision : undefined,
      hash: metadata.annotations?.["etcdx/template"],
      pods: spec.replicas,
      isRollingUpdate: spec.updateStrategy.type !== "OnDelete",
      partition: spec.updateStrategy.rollingUpdate?.partition ?? 0,
    };
  }

  /** By ordinal; undefined for a pod that is missing. */
  list(count: number): Promise<(Pod | undefined)[]> {
    const read = async (ordinal: number) => {
      const pod = await this.#api.find<PodObject>(`pods/${this.#name}-${ordinal}`);
      return pod && describePod(pod);
    };
    return Promise.all(Array.from({ length: count }, (_, ordinal) => read(ordinal)));
  }

  async delete(ordinal: number, { uid }: Pod): Promise<void> {
    await this.#api.delete(`pods/${this.#name}-${ordinal}`, uid);
  }

  /** Like `delete`, but fails if a disruption budget is used up, as by a drain that has just begun. */
  async evict(ordinal: number, { uid }: Pod): Promise<void> {
    await this.#api.evict(`${this.#name}-${ordinal}`, uid);
  }
}

function describePod({ metadata, status = {} }: PodObject): Pod {
  const { conditions = [], initContainerStatuses = [], containerStatuses = [] } = status;
  const condition = (wanted: string) => conditions.find(({ type }) => type === wanted);
  const server = containerStatuses.find(({ name }) => name === SERVER_CONTAINER);
  const problems = [...initContainerStatuses, ...containerStatuses].map(({ state, lastState }) =>
    state?.waiting
      ? (lastState?.terminated?.message ?? state.waiting.message)
      : state?.terminated?.message,
  );
  const lines = [condition("PodScheduled")?.message, ...problems].find(Boolean)?.trim().split("\n");
  return {
    uid: metadata.uid,
    owner: metadata.ownerReferences?.[0]?.uid,
    revision: metadata.labels?.["controller-revision-hash"] ?? "",
    isTerminating: metadata.deletionTimestamp !== undefined,
    isServerRunning: server?.state?.running !== undefined,
    isReady: condition("Ready")?.status === "True",
    problem: lines?.join(" ").slice(-PROBLEM_LENGTH_MAX),
  };
}
