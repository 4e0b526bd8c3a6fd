// SPDX-License-Identifier: Apache-2.0
//
// Turns a stored object into a manifest that `kubectl apply` accepts.
//
// The manifest lacks what the API server maintains: the status, the identity, and the records of who has set
// what. A field that a later version has added is `null`, since an apply would otherwise keep it.

import type { StoredObject } from "./stored-object.ts";

type Members = Record<string, unknown>;

export const LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration";
const MAINTAINED = [
  ...["uid", "resourceVersion", "generation", "selfLink", "managedFields", "creationTimestamp"],
  ...["deletionTimestamp", "deletionGracePeriodSeconds"],
];
const MAINTAINED_ANNOTATIONS = [LAST_APPLIED, "deployment.kubernetes.io/revision"];
/** The API server derives these labels and the selector of a Job from its UID, and rejects others. */
const JOB_LABELS = ["controller-uid", "batch.kubernetes.io/controller-uid"];
/** The fields by which an apply merges the items of a built-in list. */
const MERGE_KEYS = ["mountPath", "devicePath", "containerPort", "port", "uid", "name", "ip"];

const isMembers = (value: unknown): value is Members =>
  typeof value === "object" && value !== null && !Array.isArray(value);
const membersAt = (parent: unknown, ...path: readonly string[]): Members => {
  const found = path.reduce((part, name) => (isMembers(part) ? part[name] : undefined), parent);
  return isMembers(found) ? found : {};
};

/** The paths of the fields that the tables lack. Only protobuf needs tables, and shows such fields by number. */
export function unknownFields({ value, decoded }: StoredObject): string[] {
  const visit = (part: unknown, path: string): string[] => {
    if (typeof part !== "object" || part === null || path.endsWith("managedFields")) return [];
    // The names of a map or a list are not those of fields, and a map has no prototype.
    const isMessage = Object.getPrototypeOf(part) === Object.prototype;
    return Object.entries(part).flatMap(([name, child]) => {
      const own = path === "" ? name : `${path}.${name}`;
      return isMessage && /^\d+$/.test(name) ? [own] : visit(child, own);
    });
  };
  const { status: _, ...rest } = decoded;
  return value[0] === "k".charCodeAt(0) ? visit(rest, "") : [];
}

export interface Manifest {
  readonly members: Members;
  /** The list items and annotations that the later version has added, and that an apply may keep. */
  readonly addedItems: readonly string[];
}

/**
 * @param later the version over which it is applied; undefined if the object must be created
 * @param isGone whether the owner with this UID no longer exists. The garbage collector would delete its dependent.
 */
export function manifestOf(
  object: StoredObject,
  later: StoredObject | undefined,
  isGone: (uid: string) => boolean,
): Manifest {
  const members = withoutMaintained(object, later === undefined);
  const metadata = membersAt(members, "metadata");
  const owners = object.metadata.ownerReferences?.filter(({ uid = "" }) => !isGone(uid)) ?? [];
  if (owners.length > 0) metadata["ownerReferences"] = owners;
  else delete metadata["ownerReferences"];
  const addedItems: string[] = [];
  if (later?.apiVersion === object.apiVersion) {
    // An apply replaces the lists of other objects whole.
    const mergesLists = object.is(object.kind) && !object.is("CustomResourceDefinition");
    markAdded(members, withoutMaintained(later, false), "", mergesLists ? addedItems : undefined);
    addedItems.push(...keptAnnotations(object, later).map((name) => `the annotation ${name}`));
  }
  return { members, addedItems };
}

/** An apply removes an annotation only if the last apply has set it. */
function keptAnnotations({ metadata }: StoredObject, later: StoredObject): string[] {
  const annotations = later.metadata.annotations ?? {};
  const applied = annotations[LAST_APPLIED] ?? "";
  return Object.keys(annotations).filter(
    (name) =>
      !Object.hasOwn(metadata.annotations ?? {}, name) &&
      !MAINTAINED_ANNOTATIONS.includes(name) &&
      !applied.includes(JSON.stringify({ [name]: annotations[name] }).slice(1, -1)),
  );
}

/** Without the subresource, the status of a custom resource is a field like any other. */
function hasOwnStatus(object: StoredObject): boolean {
  const { managedFields = [] } = object.metadata;
  return (
    !object.is(object.kind) &&
    managedFields.some(
      ({ subresource, fieldsV1 }) => !subresource && "f:status" in Object(fieldsV1),
    )
  );
}

function withoutMaintained(object: StoredObject, isNew: boolean): Members {
  const { apiVersion, kind, status, ...rest } = structuredClone(object.decoded);
  const members: Members = { apiVersion, kind, ...rest, ...(hasOwnStatus(object) && { status }) };
  const metadata = membersAt(members, "metadata");
  for (const name of MAINTAINED) delete metadata[name];
  const annotations = membersAt(metadata, "annotations");
  for (const name of MAINTAINED_ANNOTATIONS) delete annotations[name];
  if (Object.keys(annotations).length === 0) delete metadata["annotations"];
  const spec = membersAt(members, "spec");
  if (isNew && object.is("Job") && spec["manualSelector"] !== true) {
    delete spec["selector"];
    for (const labels of [metadata, membersAt(spec, "template", "metadata")])
      for (const name of JOB_LABELS) delete membersAt(labels, "labels")[name];
  }
  if (object.is("CustomResourceDefinition") && apiVersion === "apiextensions.k8s.io/v1beta1")
    convertDefinition(members, spec);
  return members;
}

/** The API server stores definitions in a version that it no longer serves. */
function convertDefinition(members: Members, spec: Members): void {
  const { version: _, validation, subresources, selectableFields, ...kept } = spec;
  const { additionalPrinterColumns, versions, conversion, ...rest } = kept;
  const { webhookClientConfig, conversionReviewVersions, ...strategy } = membersAt(conversion);
  const webhook = { clientConfig: webhookClientConfig, conversionReviewVersions };
  const shared = { schema: validation, subresources, selectableFields, additionalPrinterColumns };
  const converted = (version: Members): Members => {
    const own: Members = { ...version };
    for (const [name, value] of Object.entries(shared)) if (value) own[name] ??= value;
    const columns = own["additionalPrinterColumns"];
    if (!Array.isArray(columns)) return own;
    const renamed = columns.map(({ JSONPath, ...column }) => ({ ...column, jsonPath: JSONPath }));
    return { ...own, additionalPrinterColumns: renamed };
  };
  members["apiVersion"] = "apiextensions.k8s.io/v1";
  members["spec"] = {
    ...rest,
    versions: Array.isArray(versions) ? versions.map(converted) : [],
    conversion: webhookClientConfig ? { ...strategy, webhook } : strategy,
  };
}

/** @param addedItems undefined if lists are replaced whole */
function markAdded(own: Members, later: Members, path: string, addedItems?: string[]): void {
  for (const [name, value] of Object.entries(later)) {
    const [mine, at] = [Object.hasOwn(own, name) ? own[name] : undefined, `${path}${name}`];
    // kubectl writes its own record there, and drops all annotations of a manifest if one of them is null.
    if (at === "metadata.annotations") continue;
    if (mine === undefined) Object.defineProperty(own, name, NULL_FIELD);
    else if (isMembers(mine) && isMembers(value)) markAdded(mine, value, `${at}.`, addedItems);
    else if (addedItems && Array.isArray(mine) && Array.isArray(value))
      markAddedItems(mine, value, at, addedItems);
  }
}

/** An assignment would treat the name `__proto__` differently. */
const NULL_FIELD = { value: null, enumerable: true, writable: true, configurable: true };

function markAddedItems(own: unknown[], later: unknown[], path: string, added: string[]): void {
  if (path === "metadata.finalizers")
    added.push(...later.filter((each) => !own.includes(each)).map((each) => `${path}[${each}]`));
  for (const item of later.filter(isMembers)) {
    const key = MERGE_KEYS.find((name) => name in item);
    if (key === undefined || !MERGED_LIST.test(path)) continue;
    const twin = own.filter(isMembers).find((each) => each[key] === item[key]);
    if (twin === undefined) added.push(`${path}[${item[key]}]`);
    else markAdded(twin, item, `${path}[${item[key]}].`, added);
  }
}

/** The built-in lists whose items an apply merges. It replaces the others whole. */
const MERGED_LIST =
  /(^spec\.|\]\.)ports$|(^|\.)(\w*[cC]ontainers|env|volumes|volumeMounts|volumeDevices|imagePullSecrets|hostAliases|ownerReferences|webhooks|secrets)$/;
