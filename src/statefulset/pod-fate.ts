// SPDX-License-Identifier: Apache-2.0

import type { Fate } from "../core/scaling/index.ts";
import type { KubernetesApi, Metadata } from "./kubernetes-api.ts";

interface Deletable {
  readonly metadata: Metadata;
  readonly spec?: { readonly replicas?: number };
}

/**
 * Whether the pods of a StatefulSet will be replaced. An error or a missing permission proves nothing:
 * a rollback can restore a role that has fewer permissions.
 */
export async function podFate(api: KubernetesApi, statefulSet: string): Promise<Fate> {
  const fateOf = async (read: Promise<Deletable | undefined>): Promise<Fate> => {
    try {
      const object = await read;
      const isGone = object === undefined || object.metadata.deletionTimestamp !== undefined;
      return isGone || object.spec?.replicas === 0 ? "deleted" : "unknown";
    } catch (error) {
      // helm uninstall deletes the account moments after the StatefulSet.
      return api.isRevocation(error) ? "revoked" : "unknown";
    }
  };
  // From Kubernetes 1.33 on, a namespace keeps its other objects until its pods are gone.
  const reads = [api.find<Deletable>(`statefulsets/${statefulSet}`), api.namespace<Deletable>()];
  return (await Promise.all(reads.map(fateOf))).find((fate) => fate !== "unknown") ?? "unknown";
}
