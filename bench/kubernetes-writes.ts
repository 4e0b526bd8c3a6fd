// SPDX-License-Identifier: Apache-2.0

import { writeFile } from "node:fs/promises";
import { KVService } from "../src/api/gen/etcdserverpb.ts";
import type { Client } from "../src/client/index.ts";
import { deployment, message } from "../src/kubernetes/testing/sample-objects.ts";

const WRITERS = 64;
const [NODES, PODS] = [500, 5000];

const stored = (apiVersion: string, kind: string, object: Uint8Array): Uint8Array =>
  Buffer.concat([
    Buffer.from("k8s\0"),
    message([1, message([1, apiVersion], [2, kind])], [2, object]),
  ]);

const several = (count: number) => Array.from({ length: count }, (_, at) => `field-${at}`);
const FIELDS = JSON.stringify(Object.fromEntries(several(50).map((name) => [`f:${name}`, {}])));
const ENV = several(30).map((name) => [7, message([1, name], [2, "some value"])] as const);
const SPEC = message([2, message([1, "c"], [2, "web:1"], ...ENV)], [10, "node"]);

const manager = (name: string, seconds: number, subresource?: string): Uint8Array =>
  message(
    [1, name],
    [2, "Update"],
    [4, message([1, seconds])],
    [7, message([1, FIELDS])],
    [8, subresource],
  );

/** A pod of 2.8 kB, whose status its kubelet has just written. */
function pod(name: string, write: number): Uint8Array {
  const metadata = message(
    [1, name],
    [5, name],
    [13, message([4, "owner"], [6, 1])],
    [17, manager("kube-controller-manager", 1)],
    [17, manager("kubelet", write, "status")],
  );
  const conditions = several(5).map(
    (type) => [2, message([1, type], [2, "True"], [6, `${write}`])] as const,
  );
  return stored(
    "v1",
    "Pod",
    message([1, metadata], [2, SPEC], [3, message([1, "Running"], ...conditions)]),
  );
}

function putOf(write: number) {
  const [name, share] = [`p${Math.floor(write / 10) % PODS}`, write % 10];
  if (share < 2)
    return { key: `/registry/pods/n${share}/${name}`, value: pod(`${name}-${share}`, write) };
  const value = stored("v1", "Other", message([1, message([1, `${write}`.padEnd(500, "v")])]));
  return {
    key:
      share < 3
        ? `/registry/events/n/${name}`
        : `/registry/leases/kube-node-lease/n${write % NODES}`,
    value,
  };
}

/** The routine writes of a control plane: 70 % leases, 10 % events, and 20 % the status of pods. Returns the last revision. */
export async function writeRoutine(client: Client, first: number, count: number): Promise<number> {
  let [next, revision] = [first, 0];
  const writer = async (): Promise<void> => {
    for (let at = next++; at < first + count; at = next++) {
      const { header } = await client.call(KVService.put, putOf(at));
      revision = Math.max(revision, header?.revision ?? 0);
    }
  };
  await Promise.all(Array.from({ length: WRITERS }, writer));
  return revision;
}

/** Creates a Deployment and deletes it. Returns the revision of the delete, and its line of an audit log. */
export async function deleteDeployment(client: Client) {
  const key = "/registry/deployments/shop/web";
  const value = deployment({ uid: "web", generation: 1, fields: { replicas: 3, image: 1 } });
  await client.call(KVService.put, { key, value });
  const received = new Date();
  const { header } = await client.call(KVService.deleteRange, { key });
  const objectRef = { apiGroup: "apps", resource: "deployments", namespace: "shop", name: "web" };
  return {
    revision: header?.revision ?? 0,
    request: auditLine("oncall", "delete", objectRef, received),
  };
}

function auditLine(username: string, verb: string, objectRef: object, received: Date): string {
  const times = { requestReceivedTimestamp: received, stageTimestamp: new Date() };
  const response = { stage: "ResponseComplete", responseStatus: { code: 200 }, ...times };
  return `${JSON.stringify({ verb, user: { username }, userAgent: "kubectl/v1.34.0", objectRef, ...response })}\n`;
}

/** Writes the log of an API server that has served one request, and then so many renewals of leases. */
export function writeAuditLog(path: string, request: string, renewals: number): Promise<void> {
  const lease = {
    apiGroup: "coordination.k8s.io",
    resource: "leases",
    namespace: "kube-node-lease",
  };
  const lines = Array.from({ length: renewals }, (_, at) =>
    auditLine(
      `system:node:n${at % NODES}`,
      "update",
      { ...lease, name: `n${at % NODES}` },
      new Date(),
    ),
  );
  return writeFile(path, request + lines.join(""));
}
