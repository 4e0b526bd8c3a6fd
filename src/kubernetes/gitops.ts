// SPDX-License-Identifier: Apache-2.0
//
// Argo CD and Flux apply a repository again and again. They mark each object with the resource that
// describes its source, and that resource says whether they are suspended.

import type { StoredObject } from "./stored-object.ts";

/** The program that keeps an object as its repository has it. */
export interface Reconciler {
  /** Such as `Flux`. */
  readonly program: string;
  /** Matches its field managers. */
  readonly manager: RegExp;
  /** The group and the plural of the resource that describes the source, as in its key. */
  readonly type: string;
  /** Of that resource. Each is undefined if the marks do not say it. */
  readonly name: string | undefined;
  readonly namespace: string | undefined;
  /** The words of the command that suspends it. */
  readonly suspension: readonly string[];
}

const ARGO = /^argocd(-application)?-controller$/;
const ARGO_FINALIZER = "resources-finalizer.argocd.argoproj.io";
const FLUX = [
  { manager: /^kustomize-controller$/, group: "kustomize", kind: "kustomization" },
  { manager: /^helm-controller$/, group: "helm", kind: "helmrelease" },
];

/** Whether the writes of a field manager are people's commits. */
export function isGitOps(manager: string): boolean {
  return ARGO.test(manager) || FLUX.some((each) => each.manager.test(manager));
}

export function reconcilerOf({ metadata }: StoredObject): Reconciler | undefined {
  const { labels = {}, annotations = {}, managedFields = [] } = metadata;
  const isManagedBy = (pattern: RegExp) =>
    managedFields.some(({ manager = "" }) => pattern.test(manager));
  for (const { manager, group, kind } of FLUX) {
    const domain = `${group}.toolkit.fluxcd.io`;
    const [name, namespace] = [labels[`${domain}/name`], labels[`${domain}/namespace`]];
    if (name === undefined && !isManagedBy(manager)) continue;
    if (annotations[`${domain}/reconcile`] === "disabled") return undefined;
    const suspension = ["flux", "suspend", kind, name ?? "NAME", "-n", namespace ?? "NAMESPACE"];
    return { program: "Flux", manager, type: `${domain}/${kind}s`, name, namespace, suspension };
  }
  const tracked =
    annotations["argocd.argoproj.io/tracking-id"] ?? labels["argocd.argoproj.io/instance"];
  if (tracked === undefined && !isManagedBy(ARGO)) return undefined;
  return argoApplication(tracked ?? labels["app.kubernetes.io/instance"]);
}

/** @param mark such as `shop:apps/Deployment:shop/web`. An application outside Argo CD's namespace is NAMESPACE_NAME. */
function argoApplication(mark: string | undefined): Reconciler {
  const [, namespace, name] = /^(?:([^_:]+)_)?([^:]+)/.exec(mark ?? "") ?? [];
  const application = namespace === undefined ? (name ?? "NAME") : `${namespace}/${name}`;
  const suspension = ["argocd", "app", "set", application, "--sync-policy", "none"];
  const type = "argoproj.io/applications";
  return { program: "Argo CD", manager: ARGO, type, name, namespace, suspension };
}

/** @param source an Application, a Kustomization or a HelmRelease */
export function isSuspended({ kind, spec, metadata }: StoredObject): boolean {
  if (kind !== "Application") return spec.suspend === true;
  const { automated } = spec.syncPolicy ?? {};
  const isSkipped = metadata.annotations?.["argocd.argoproj.io/skip-reconcile"] === "true";
  return isSkipped || !automated || automated.enabled === false;
}

/** Whether a key is that of a source. Encryption hides all else. */
export function isSourceKey(name: string): boolean {
  const types = FLUX.map(({ group, kind }) => `${group}.toolkit.fluxcd.io/${kind}s`);
  return [...types, "argoproj.io/applications", "argoproj.io/applicationsets"].includes(
    name.split("/").slice(2, 4).join("/"),
  );
}

/** Whether the deletion of a source may make its program delete the objects that it has applied. */
export function prunesOnDeletion({ kind, apiVersion, spec, metadata }: StoredObject): boolean {
  const { finalizers = [] } = metadata;
  // An ApplicationSet gives its applications that finalizer.
  if (apiVersion.startsWith("argoproj.io/"))
    return kind === "ApplicationSet" || finalizers.some((each) => each.startsWith(ARGO_FINALIZER));
  const isOfFlux = FLUX.some(({ group }) => apiVersion.startsWith(`${group}.toolkit.fluxcd.io/`));
  return isOfFlux && spec.suspend !== true;
}
