// SPDX-License-Identifier: Apache-2.0
//
// The rules of the API server that a merge of valid versions can break.

import { printable } from "../base/terminal-text.ts";
import { partAt } from "./part.ts";
import { differingFields } from "./revert-fields.ts";
import type { StoredObject } from "./stored-object.ts";

/** Validation ties these fields of a spec to no other. Any that is not listed may be tied, also a future one. */
const INDEPENDENT =
  /\.(metadata|replicas|paused|suspend|schedule|strategy|updateStrategy|revisionHistoryLimit|selector|image|imagePullPolicy|imagePullSecrets|command|args|env|envFrom|nodeSelector|affinity|tolerations|topologySpreadConstraints|priorityClassName|serviceAccount|serviceAccountName|taints|unschedulable)($|[.[])/;
/** These are tied to others, but not to each other, apart from a mount to its volume. */
const COMPATIBLE = /\]\.(resources|lifecycle|\w+Probe)$|\.(volumes|volumeMounts)($|\[)/;
/** The limit of a ConfigMap or a Secret. */
const DATA_BYTES_MAX = 1024 ** 2;

interface PodSpec {
  readonly volumes?: readonly { readonly name?: string }[];
  readonly containers?: readonly Container[];
  readonly initContainers?: readonly Container[];
}

interface Container {
  readonly volumeMounts?: readonly { readonly name?: string }[];
}

/** The spec of a workload, whose pod template may be inside that of a Job. */
interface Workload extends PodSpec {
  readonly template?: { readonly spec?: PodSpec };
  readonly jobTemplate?: { readonly spec?: Workload };
  readonly volumeClaimTemplates?: readonly { readonly metadata?: { readonly name?: string } }[];
}

/**
 * Why the API server could reject an update of `now` to `next`; undefined if no reason is known.
 * @param keptFields those that later edits have set
 */
export function invalidity(
  next: StoredObject | undefined,
  now: StoredObject,
  keptFields: readonly string[],
): string | undefined {
  if (next === undefined) return "the merged object cannot be decoded";
  if ((next.metadata.ownerReferences ?? []).filter(({ controller }) => controller).length > 1)
    return "another controller owns it now";
  const isJson = next.value[0] === 0x7b;
  const reverted = differingFields(now.root, next.root);
  const tied = isJson ? tiedContent(reverted, keptFields) : tiedSetting(reverted, keptFields);
  if (tied !== undefined)
    return `a later write has changed ${printable(tied)}, which its schema may tie to the other fields; correct it with kubectl edit`;
  if (next.is("ConfigMap") || next.is("Secret")) return invalidData(next, now);
  return isJson ? undefined : invalidWorkload(next.spec as Workload);
}

/** The schema of a custom resource can tie any two fields. */
function tiedContent(reverted: readonly string[], kept: readonly string[]): string | undefined {
  const isContent = (field: string): boolean => !field.startsWith("metadata.");
  return reverted.some(isContent) ? kept.find(isContent) : undefined;
}

function tiedSetting(reverted: readonly string[], kept: readonly string[]): string | undefined {
  const mayBeTied = (field: string) => /^(spec|template)\./.test(field) && !INDEPENDENT.test(field);
  const own = reverted.filter(mayBeTied);
  const areCompatible = own.every((field) => COMPATIBLE.test(field));
  return own.length === 0
    ? undefined
    : kept.find((field) => mayBeTied(field) && !(areCompatible && COMPATIBLE.test(field)));
}

function invalidData(next: StoredObject, now: StoredObject): string | undefined {
  const differs = (name: string) => partAt(next.root, name)?.text !== partAt(now.root, name)?.text;
  const isSealed = now.decoded["immutable"] === true && next.decoded["immutable"] === true;
  if (isSealed && (differs("data") || differs("binaryData")))
    return "it has been made immutable since";
  const sizesOf = (name: string, encoding: "utf8" | "base64") =>
    Object.entries(next.decoded[name] ?? {}).map(
      ([key, text]) => [key, Buffer.byteLength(String(text), encoding)] as const,
    );
  const sizes = [
    ...sizesOf("data", next.is("Secret") ? "base64" : "utf8"),
    ...sizesOf("binaryData", "base64"),
  ];
  if (new Map(sizes).size < sizes.length) return "a key would be in both data and binaryData";
  const bytes = sizes.reduce((sum, [, size]) => sum + size, 0);
  return bytes > DATA_BYTES_MAX ? "its data would exceed 1 MiB" : undefined;
}

function invalidWorkload(spec: Workload): string | undefined {
  const pod = (spec.jobTemplate?.spec ?? spec).template?.spec;
  if (pod === undefined) return undefined;
  const claims = (spec.volumeClaimTemplates ?? []).map(({ metadata }) => metadata ?? {});
  const volumes = new Set([...(pod.volumes ?? []), ...claims].map(({ name }) => name));
  const mounts = [...(pod.containers ?? []), ...(pod.initContainers ?? [])].flatMap(
    (each) => each.volumeMounts ?? [],
  );
  const missing = mounts.find(({ name }) => !volumes.has(name));
  return (
    missing &&
    `a later edit mounts the volume ${printable(missing.name ?? "")}, which would be gone`
  );
}
