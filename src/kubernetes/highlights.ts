// SPDX-License-Identifier: Apache-2.0
//
// The few values that a line about a change can show: images, the number of replicas, and labels. None of
// them is confidential, also in a Secret.

import type { StoredObject } from "./stored-object.ts";

export interface Highlight {
  readonly topic: "image" | "replicas" | "label";
  /** Of the container or of the label. */
  readonly name: string;
  /** Undefined if the object did not have it. */
  readonly from: string | undefined;
  readonly to: string | undefined;
}

/** The paths of `differingFields` that a highlight describes completely. */
export const HIGHLIGHTED_FIELD =
  /^spec\.replicas$|^metadata\.labels(\.|$)|ontainers\[[^\]]*\]\.image$/;

interface Workload {
  readonly containers?: unknown;
  readonly initContainers?: unknown;
  readonly template?: { readonly spec?: Workload };
  readonly jobTemplate?: { readonly spec?: Workload };
}

function imagesOf(object: StoredObject): [string, unknown][] {
  const spec = object.spec as Workload;
  const pod = (spec.jobTemplate?.spec ?? spec).template?.spec ?? spec;
  const containers = [pod.initContainers, pod.containers].filter(Array.isArray).flat();
  return containers.map((each) => [String(each?.name), each?.image]);
}

const VALUES: Record<Highlight["topic"], (object: StoredObject) => [string, unknown][]> = {
  image: imagesOf,
  replicas: ({ spec }) => [["", spec.replicas]],
  label: ({ metadata }) => Object.entries(metadata.labels ?? {}),
};

/** A custom resource can have anything in these places. */
const scalar = (value: unknown): string | undefined =>
  typeof value === "string" || typeof value === "number" ? String(value) : undefined;

/**
 * What differs between two versions of an object, images first.
 * @param earlier those of the writes before, to which the result adds
 */
export function highlightsOf(
  old: StoredObject,
  now: StoredObject,
  earlier: readonly Highlight[],
): Highlight[] {
  return (["image", "replicas", "label"] as const).flatMap((topic) => {
    const [before, after] = [new Map(VALUES[topic](old)), new Map(VALUES[topic](now))];
    const known = earlier.filter((each) => each.topic === topic);
    for (const { name, from } of known) before.set(name, from);
    return [...new Set([...before.keys(), ...after.keys()])]
      .map((name) => ({ topic, name, from: scalar(before.get(name)), to: scalar(after.get(name)) }))
      .filter(({ from, to }) => from !== to);
  });
}
