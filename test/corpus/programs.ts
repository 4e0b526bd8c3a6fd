// SPDX-License-Identifier: Apache-2.0
//
// Imitations of the programs that write in a busy cluster, under their real field managers.

import type { KubeApiserver } from "../support/harness/kube-apiserver.ts";

interface ApiObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace: string;
    readonly uid: string;
    readonly generation?: number;
    readonly deletionTimestamp?: string;
    readonly finalizers?: readonly string[];
    readonly ownerReferences?: readonly { readonly kind: string }[];
  };
  readonly status?: { readonly phase?: string; readonly observedGeneration?: number };
}

export type Send = (method: string, path: string, body?: object) => Promise<void>;

/** Requests of one program. An object may be gone by the time of a request, so failures are ignored. */
export function sender(url: string, manager: string, user = manager): Send {
  return async (method, path, body) => {
    const isApply = method === "APPLY";
    const type = isApply ? "apply-patch+yaml" : method === "PATCH" ? "merge-patch+json" : "json";
    const response = await fetch(
      `${url}${path}?fieldManager=${manager}${isApply ? "&force=true" : ""}`,
      {
        method: isApply ? "PATCH" : method,
        headers: { "content-type": `application/${type}`, "impersonate-user": user },
        body: JSON.stringify(body ?? {}),
      },
    );
    await response.arrayBuffer();
  };
}

/** Runs a kubelet, Cilium's agent and an operator. It fails when a watch ends, as at the API server's stop. */
export function runPrograms(server: KubeApiserver, url: string): Promise<never> {
  const react = async (path: string, reaction: (object: ApiObject) => Promise<void>) => {
    for await (const { type, object } of server.watch(`${path}?watch=1&resourceVersion=0`))
      if (type === "ADDED" || type === "MODIFIED") await reaction(object as unknown as ApiObject);
    throw new Error(`the watch of ${path} has ended`);
  };
  let addresses = 0;
  return Promise.race([
    react("/api/v1/pods", (pod) => runPod(url, pod, ++addresses)),
    react("/apis/example.com/v1/databases", (each) => operate(url, each)),
  ]);
}

function referenceTo({ apiVersion, kind, metadata: { name, uid } }: ApiObject) {
  return { apiVersion, kind, name, uid };
}

async function runPod(url: string, pod: ApiObject, count: number): Promise<void> {
  const { name, namespace, deletionTimestamp, ownerReferences } = pod.metadata;
  const [kubelet, path] = [sender(url, "kubelet"), `/api/v1/namespaces/${namespace}/pods/${name}`];
  if (deletionTimestamp) return kubelet("DELETE", path, { gracePeriodSeconds: 0 });
  if (pod.status?.phase !== "Pending") return;
  const ip = `10.1.${count >> 8}.${count & 255}`;
  // Cilium's reference lacks `controller: true`.
  await sender(url, "cilium-agent")(
    "POST",
    `/apis/cilium.io/v2/namespaces/${namespace}/ciliumendpoints`,
    {
      apiVersion: "cilium.io/v2",
      kind: "CiliumEndpoint",
      metadata: { name, ownerReferences: [referenceTo(pod)] },
      status: { ip },
    },
  );
  const status =
    ownerReferences?.[0]?.kind === "Job"
      ? { phase: "Succeeded" }
      : { phase: "Running", conditions: [{ type: "Ready", status: "True" }] };
  await kubelet("PATCH", `${path}/status`, { status: { ...status, podIP: ip, podIPs: [{ ip }] } });
}

async function operate(url: string, database: ApiObject): Promise<void> {
  const { name, namespace, deletionTimestamp, finalizers, generation } = database.metadata;
  const send = sender(url, "manager");
  const path = `/apis/example.com/v1/namespaces/${namespace}/databases/${name}`;
  if (deletionTimestamp) return send("PATCH", path, { metadata: { finalizers: null } });
  if (!finalizers) return send("PATCH", path, { metadata: { finalizers: ["example.com/clean"] } });
  if (database.status?.observedGeneration === generation) return;
  const ownerReferences = [{ ...referenceTo(database), controller: true }];
  await send("APPLY", `/api/v1/namespaces/${namespace}/configmaps/${name}-settings`, {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { ownerReferences },
    data: { generation: `${generation}` },
  });
  await send("PATCH", `${path}/status`, { status: { observedGeneration: generation } });
}
