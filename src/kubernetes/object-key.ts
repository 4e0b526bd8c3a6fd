// SPDX-License-Identifier: Apache-2.0
//
// The API server stores an object at ROOT/TYPE/NAME, or at ROOT/TYPE/NAMESPACE/NAME. ROOT is one level,
// usually /registry. TYPE has two levels for Services and Endpoints (services/specs), for OpenShift's
// oauth/clients, and for custom resources (example.com/widgets), whose group always has a dot. A name never has a slash.

export type ObjectScope =
  { readonly kind: "namespaced"; readonly namespace: string } | { readonly kind: "cluster-wide" };

export interface ObjectPlace {
  /** With both slashes. */
  readonly root: string;
  /** The last level of the type. */
  readonly type: string;
  /** Empty for a cluster-wide object. A Namespace counts as a part of itself. */
  readonly namespace: string;
  readonly name: string;
}

/** Undefined for a key of another form. */
export function locate(key: string): ObjectPlace | undefined {
  const [start, root, group = "", ...rest] = key.split("/");
  const hasTwoLevels = group === "services" || group === "oauth" || group.includes(".");
  const [type = "", first, second, more] = hasTwoLevels ? rest : [group, ...rest];
  if (start !== "" || first === undefined || more !== undefined) return undefined;
  const namespace = second !== undefined || group === "namespaces" ? first : "";
  return { root: `/${root}/`, type, namespace, name: second ?? first };
}

export function scopeOf(key: string): ObjectScope | undefined {
  const { namespace } = locate(key) ?? {};
  if (namespace === undefined) return undefined;
  return namespace === "" ? { kind: "cluster-wide" } : { kind: "namespaced", namespace };
}

/** The roots of one cluster: OpenShift keeps its own kinds beside those of Kubernetes, which come first. */
export function rootsWith(root: string): readonly [string, ...string[]] {
  return /^\/(kubernetes|openshift)\.io\/$/.test(root)
    ? ["/kubernetes.io/", "/openshift.io/"]
    : [root];
}

/** The API server deletes the allocation of a Service's address while that Service does not exist. */
export function needsItsService(key: string): boolean {
  return /^\/[^/]+\/ipaddresses\/[^/]+$/.test(key);
}

/** The key of the Service with which the API server deletes these Endpoints. */
export function serviceOfEndpoints(key: string): string | undefined {
  const service = key.replace(/^(\/[^/]+\/services\/)endpoints\//, "$1specs/");
  return service === key ? undefined : service;
}

/** The prefix of a definition's custom resources. Its name is PLURAL.GROUP. */
export function contentPrefix(key: string): string | undefined {
  const [, root, plural, group] =
    /^(\/[^/]+\/)apiextensions\.k8s\.io\/customresourcedefinitions\/([^./]+)\.([^/]+)$/.exec(key) ??
    [];
  return group && `${root}${group}/${plural}/`;
}

/** The key of the definition of a custom resource; undefined for a built-in object. */
export function definitionKey(key: string): string | undefined {
  const [, root, group = "", plural] = /^(\/[^/]+\/)([^/.]+\.[^/]+)\/([^/]+)\//.exec(key) ?? [];
  if (root === undefined || /^api(extensions|registration)\.k8s\.io$/.test(group)) return undefined;
  return `${root}apiextensions.k8s.io/customresourcedefinitions/${plural}.${group}`;
}

/** The key of the volume of a bound claim; undefined for another object. */
export function volumeKey(
  key: string,
  object: { is(kind: string): boolean; readonly spec: { readonly volumeName?: string } },
): string | undefined {
  const name = object.is("PersistentVolumeClaim") ? object.spec.volumeName : undefined;
  return name ? `${locate(key)?.root}persistentvolumes/${name}` : undefined;
}

/** The key of the claim that a volume names; undefined for another object. */
export function claimKey(
  key: string,
  object: {
    is(kind: string): boolean;
    readonly spec: { readonly claimRef?: { readonly namespace?: string; readonly name?: string } };
  },
): string | undefined {
  const claim = object.is("PersistentVolume") ? object.spec.claimRef : undefined;
  return claim && `${locate(key)?.root}persistentvolumeclaims/${claim.namespace}/${claim.name}`;
}

/** Whether the control plane creates this key in each namespace, without a record of its author. */
export function isAutomatic(key: string): boolean {
  return /^\/[^/]+\/(serviceaccounts\/[^/]+\/default|configmaps\/[^/]+\/kube-root-ca\.crt)$/.test(
    key,
  );
}

/** The name of a release's record, with the release and its revision. */
export const HELM_RELEASE = /^sh\.helm\.release\.v1\.(.*)\.v(\d+)$/;

/** The keys that no person edits. */
export const ROUTINE_KEYS =
  /^(compact_rev_key$|\/[^/]+\/(events|leases|masterleases|peerserverleases|ranges|ipaddresses)\/)/;

/** Whether a key has the form of an object that a person may edit. */
export function isEditable(key: string): boolean {
  return locate(key) !== undefined && !ROUTINE_KEYS.test(key);
}
