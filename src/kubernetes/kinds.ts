// SPDX-License-Identifier: Apache-2.0
//
// The names that kubectl and the API have for the object at a key, which its key spells differently.
//
//   key                                       resource   kubectl
//   /registry/minions/worker-1                nodes      node/worker-1, no/worker-1
//   /registry/services/specs/shop/api         services   svc/api
//   /registry/example.com/widgets/shop/one    widgets    widget.example.com/one

import { fieldTables } from "./field-tables.ts";
import { locate } from "./object-key.ts";
import type { StoredObject } from "./stored-object.ts";

/** By the last level of a key's type, where that is not the resource. */
const RESOURCES = new Map([
  ["minions", "nodes"],
  ["specs", "services"],
  ["controllers", "replicationcontrollers"],
  ["ingress", "ingresses"],
]);

const SHORT_NAMES = new Map(
  Object.entries({
    cj: "cronjobs",
    cm: "configmaps",
    crd: "customresourcedefinitions",
    crds: "customresourcedefinitions",
    csr: "certificatesigningrequests",
    deploy: "deployments",
    ds: "daemonsets",
    ep: "endpoints",
    ev: "events",
    hpa: "horizontalpodautoscalers",
    ing: "ingresses",
    ip: "ipaddresses",
    limits: "limitranges",
    netpol: "networkpolicies",
    no: "nodes",
    ns: "namespaces",
    pc: "priorityclasses",
    pdb: "poddisruptionbudgets",
    po: "pods",
    pv: "persistentvolumes",
    pvc: "persistentvolumeclaims",
    quota: "resourcequotas",
    rc: "replicationcontrollers",
    rs: "replicasets",
    sa: "serviceaccounts",
    sc: "storageclasses",
    sts: "statefulsets",
    svc: "services",
    vac: "volumeattributesclasses",
  }),
);

/** The default prefixes of kube-apiserver and of OpenShift. Under others, only its value shows an object. */
const USUAL_ROOT = /^\/(registry|kubernetes\.io|openshift\.io)\//;

/** An object as the API addresses it. */
export interface ObjectAddress {
  /** Undefined if it is not known, since the keys of built-in objects lack it. */
  readonly group: string | undefined;
  readonly resource: string;
  /** Empty for a cluster-wide object, also for a Namespace. */
  readonly namespace: string;
  readonly name: string;
}

/** Undefined for a key of another form. */
export function addressOf(key: string, apiVersion?: string): ObjectAddress | undefined {
  const place = locate(key);
  if (place === undefined) return undefined;
  const resource = RESOURCES.get(place.type) ?? place.type;
  const stored = key.split("/")[2] ?? "";
  const declared = apiVersion?.split("/").slice(0, -1).join();
  const group = stored.includes(".") ? stored : declared;
  const namespace = stored === "namespaces" ? "" : place.namespace;
  return { group, resource, namespace, name: place.name };
}

function pluralOf(kind: string): string {
  const word = kind.toLowerCase();
  if (word === "endpoints") return word;
  return word.endsWith("s") ? `${word}es` : `${word.replace(/(?<=[^aeiou])y$/, "ie")}s`;
}

/**
 * Whether a word such as `deploy`, `Deployments` or `deployment.v1.apps` means this object's kind.
 * @param kind as the object has it, which may have an irregular plural; anything for an encrypted one
 */
export function isKindOf(word: string, { group, resource }: ObjectAddress, kind: string): boolean {
  const [first = "", ...rest] = word.toLowerCase().split(".");
  const wanted = rest.join(".").replace(/^v\d\w*(\.|$)/, "");
  if (wanted !== "" && group !== undefined && !`${group}.`.startsWith(`${wanted}.`)) return false;
  return (
    first === kind.toLowerCase() ||
    [first, pluralOf(first), SHORT_NAMES.get(first)].includes(resource)
  );
}

let kinds: ReadonlyMap<string, string> | undefined;

/** The kind of a built-in resource, and otherwise the resource as kubectl takes it; undefined for neither. */
export function kindOf({ group = "", resource }: ObjectAddress): string | undefined {
  kinds ??= new Map(
    Object.entries(fieldTables().messages)
      .filter(([, rows]) => rows.some(([, field]) => field === "metadata"))
      .map(([type]) => type.slice(type.lastIndexOf(".") + 1))
      .map((kind) => [pluralOf(kind), kind]),
  );
  const isCustom = group.includes(".") && !group.endsWith(".k8s.io");
  const builtIn = isCustom ? undefined : kinds.get(resource);
  return builtIn ?? (group.includes(".") ? `${resource}.${group}` : undefined);
}

/** Such as `Deployment shop/web` or `Node worker-1`; the key itself unless it is known to be an object's. */
export function objectName(key: string, object?: Pick<StoredObject, "kind">): string {
  const address = addressOf(key);
  const kind = address && (object?.kind ?? (USUAL_ROOT.test(key) ? kindOf(address) : undefined));
  if (address === undefined || kind === undefined) return key;
  return `${kind} ${address.namespace === "" ? "" : `${address.namespace}/`}${address.name}`;
}
