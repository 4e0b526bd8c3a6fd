// SPDX-License-Identifier: Apache-2.0

import type { Fate } from "../core/scaling/index.ts";
import type { KubernetesApi, Metadata } from "./kubernetes-api.ts";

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
    return isGone || set.spec.replicas === 0 ? "deleted" : "unknown";
  } catch (error) {
    // helm uninstall deletes the account moments after the StatefulSet.
    return api.isRevocation(error) ? "revoked" : "unknown";
  }
}
