// SPDX-License-Identifier: Apache-2.0

import type { Fate } from "../core/scaling/index.ts";
import { ApiError, type KubernetesApi, type Metadata } from "./kubernetes-api.ts";

interface StatefulSetObject {
  readonly metadata: Metadata;
  readonly spec: { readonly replicas: number };
}

/**
 * Whether a pod of a StatefulSet will be replaced. An error or a missing permission proves nothing:
 * a rollback can restore a role that has fewer permissions.
 */
export async function podFate(api: KubernetesApi, pod: string): Promise<Fate> {
  try {
    const set = await api.find<StatefulSetObject>(`statefulsets/${pod.replace(/-\d+$/, "")}`);
    const isGone = set === undefined || set.metadata.deletionTimestamp !== undefined;
    if (isGone || set.spec.replicas === 0) return "deleted";
    // From Kubernetes 1.33 on, a deleted namespace keeps its other objects until its pods are gone.
    // It rejects evictions, which shows its state without a permission that earlier charts lacked.
    await api.evict(pod, "no-such-uid", true);
  } catch (error) {
    if (error instanceof ApiError && error.causes.includes("NamespaceTerminating"))
      return "deleted";
    // helm uninstall deletes the account moments after the StatefulSet.
    if (api.isRevocation(error)) return "revoked";
  }
  return "unknown";
}
