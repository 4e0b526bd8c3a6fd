// SPDX-License-Identifier: Apache-2.0
//
// What a shop keeps in its cluster: the objects of Kubernetes, and the shop's own keys.

import { createHash } from "node:crypto";
import { crc32 } from "node:zlib";
import { KeyValue } from "../../../src/api/gen/mvccpb.ts";
import type { Lifetime } from "./fake-cluster.ts";
import { storedObject } from "./kubernetes-object.ts";

/** The shop's services with their number of pods. */
const SERVICES: Readonly<Record<string, number>> = {
  cart: 4,
  catalog: 7,
  checkout: 5,
  frontend: 9,
  images: 4,
  orders: 6,
  payments: 4,
  prices: 3,
  search: 6,
  shipping: 3,
  stock: 4,
};
const NODES = 12;
const REVISION = 12_845_551;
const POD_LETTERS = "bcdfghjklmnpqrstvwxz2456789";

/** A number below `limit` that is always the same for a name. */
const numberOf = (name: string, limit: number): number => crc32(name) % limit;

function lettersOf(name: string, count: number): string {
  const bytes = createHash("sha256").update(name).digest().subarray(0, count);
  return [...bytes].map((byte) => POD_LETTERS[byte % POD_LETTERS.length]).join("");
}

function uidOf(name: string): string {
  const hex = createHash("sha256").update(name).digest("hex");
  return [
    hex.slice(0, 8),
    hex.slice(8, 12),
    hex.slice(12, 16),
    hex.slice(16, 20),
    hex.slice(20, 32),
  ].join("-");
}

export const sampleLeases = new Map<bigint, Lifetime>();

/** The ID of a lease that was renewed some time ago. */
function lease(name: string, grantedTTL: number): bigint {
  const id = 0x694d_81a3_0000_0000n + BigInt(crc32(name));
  sampleLeases.set(id, { grantedTTL, TTL: grantedTTL - numberOf(name, grantedTTL) });
  return id;
}

function entry(key: string, value: string | Uint8Array, lease = 0n): KeyValue {
  const version = 1 + numberOf(key, 9);
  const modRevision = REVISION - numberOf(`revision of ${key}`, 90_000);
  const createRevision = modRevision - 4000 * (version - 1);
  return KeyValue.create({
    ...{ key: Buffer.from(key), value: Buffer.from(value), version, createRevision, modRevision },
    lease,
  });
}

function pod(service: string, at: number): KeyValue {
  const set = `${service}-${lettersOf(service, 9)}`;
  const name = `${set}-${lettersOf(`${service} ${at}`, 5)}`;
  const node = 1 + numberOf(name, NODES);
  const startTime = `2026-01-02T0${numberOf(name, 10)}:12:40Z`;
  const value = storedObject({
    kind: "Pod",
    apiVersion: "v1",
    metadata: {
      ...{ name, generateName: `${set}-`, namespace: "shop", uid: uidOf(name) },
      creationTimestamp: startTime,
      labels: { app: service, "pod-template-hash": lettersOf(service, 9) },
      ownerReferences: [
        { apiVersion: "apps/v1", kind: "ReplicaSet", name: set, uid: uidOf(set), controller: true },
      ],
    },
    spec: {
      containers: [
        {
          name: service,
          image: `registry.example.com/shop/${service}:2.14.${numberOf(service, 9)}`,
          ports: [{ name: "http", containerPort: 8080, protocol: "TCP" }],
          env: [
            { name: "ETCD_ENDPOINTS", value: "https://10.0.0.1:2379,https://10.0.0.2:2379" },
            { name: "LOG_LEVEL", value: "info" },
          ],
          resources: {
            limits: { cpu: "2", memory: "1Gi" },
            requests: { cpu: "250m", memory: "512Mi" },
          },
          readinessProbe: { periodSeconds: 5, failureThreshold: 3 },
        },
      ],
      ...{ restartPolicy: "Always", serviceAccountName: service, nodeName: `node-${node}` },
    },
    status: {
      ...{ phase: "Running", hostIP: `10.0.1.${node}`, podIP: `10.2.${node}.${10 + at}` },
      ...{ startTime, qosClass: "Burstable" },
    },
  });
  return entry(`/registry/pods/shop/${name}`, value);
}

/** Objects of which only the number matters. */
function objects(resource: string, count: number): KeyValue[] {
  return Array.from({ length: count }, (_, at) =>
    entry(`/registry/${resource}/${lettersOf(`${resource} ${at}`, 8)}`, ""),
  );
}

/** An instance of a service tells where it is, as long as it lives. */
function instance(service: string, at: number): KeyValue {
  const key = `live/${service}-${at + 1}`;
  const value = JSON.stringify({ address: `10.2.${1 + numberOf(key, NODES)}.${10 + at}:8080` });
  return entry(key, value, lease(key, 30));
}

const CHECKOUT = {
  currency: "EUR",
  payment: { methods: ["card", "paypal", "invoice"], timeoutMs: 8000, retries: 2 },
  shipping: { freeFrom: 49.9, express: true, countries: ["AT", "CH", "DE", "FR", "IT"] },
  discounts: null,
};

const ofServices = (make: (service: string, at: number) => KeyValue): KeyValue[] =>
  Object.entries(SERVICES).flatMap(([service, count]) =>
    Array.from({ length: count }, (_, at) => make(service, at)),
  );

export const sampleKeys: readonly KeyValue[] = [
  ...ofServices(pod),
  ...ofServices(instance),
  ...objects("configmaps/shop", 64),
  ...objects("deployments/shop", 11),
  ...objects("minions", NODES),
  ...objects("secrets/shop", 38),
  ...objects("services/specs/shop", 14),
  ...[1, 2, 3].map((at) => {
    const key = `/registry/masterleases/10.0.0.${at}`;
    return entry(key, "", lease(key, 15));
  }),
  ...["report", "import"].map((name) => {
    return entry(`locks/${name}`, "", lease(name, 60));
  }),
  entry("shop/config/checkout.json", JSON.stringify(CHECKOUT)),
  entry("shop/config/features.json", '{"newSearch":true,"darkMode":true,"giftCards":false}'),
  entry("shop/config/log-level", "info"),
];
