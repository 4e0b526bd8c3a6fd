// SPDX-License-Identifier: Apache-2.0
//
// The rules of the API server that a merge of valid versions can break.

import { printable } from "../base/terminal-text.ts";
import { partAt } from "./part.ts";
import { differingFields } from "./revert-fields.ts";
import type { StoredObject } from "./stored-object.ts";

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
  readonly minReadySeconds?: number;
  readonly progressDeadlineSeconds?: number;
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
  const differs = (name: string) => partAt(next.root, name)?.text !== partAt(now.root, name)?.text;
  if (now.is("PersistentVolumeClaim") && differs("spec"))
    return "the spec of a claim cannot be reverted, and a volume cannot shrink";
  const isSealed = now.decoded["immutable"] === true && next.decoded["immutable"] === true;
  if (isSealed && (differs("data") || differs("binaryData")))
    return "it has been made immutable since";
  if (next.value[0] === 0x7b) {
    const isContent = (field: string): boolean => !field.startsWith("metadata.");
    const kept = differingFields(now.root, next.root).some(isContent) && keptFields.find(isContent);
    return kept
      ? `a later write has changed ${printable(kept)}, which its schema may tie to the other fields; correct it with kubectl edit`
      : undefined;
  }
  const spec = next.spec as Workload;
  const { minReadySeconds = 0, progressDeadlineSeconds = Infinity } = spec;
  if (progressDeadlineSeconds <= minReadySeconds)
    return "its progressDeadlineSeconds would not exceed its minReadySeconds";
  const pod = (spec.jobTemplate?.spec ?? spec).template?.spec;
  if (pod === undefined) return undefined;
  if (!pod.containers?.length) return "it would have no container";
  const claims = (spec.volumeClaimTemplates ?? []).map(({ metadata }) => metadata ?? {});
  const volumes = new Set([...(pod.volumes ?? []), ...claims].map(({ name }) => name));
  const mounts = [...pod.containers, ...(pod.initContainers ?? [])].flatMap(
    (each) => each.volumeMounts ?? [],
  );
  const missing = mounts.find(({ name }) => !volumes.has(name));
  return (
    missing &&
    `a later edit mounts the volume ${printable(missing.name ?? "")}, which would be gone`
  );
}
