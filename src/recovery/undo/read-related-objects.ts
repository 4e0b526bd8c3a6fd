// SPDX-License-Identifier: Apache-2.0
//
// What the cluster has around the objects of a plan.

import { bytesOf } from "../../base/binary-string.ts";
import { escapeForTerminal } from "../../base/terminal-text.ts";
import { claimKey, definitionKey, locate, volumeKey } from "../../kubernetes/object-key.ts";
import { isOpaqueObject, StoredObject } from "../../kubernetes/stored-object.ts";
import { hasUpdateRule } from "../../kubernetes/update-rules.ts";
import { shown } from "./conflict.ts";
import { readDependents } from "./dependents.ts";
import {
  contentPrefixes,
  namespaceKey,
  ownedPrefixes,
  type RelatedObjects,
} from "./plan-objects.ts";
import { list, readKeys, unlessDenied } from "./read-keys.ts";
import { isWrite, type Step } from "./step.ts";
import type { Cluster } from "./undo-request.ts";

const DENIED = "permission denied; repeat this as a user who may read all keys";
const DEPENDENTS_DENIED = `cannot check which other objects Kubernetes would delete: ${DENIED}`;

/** A permission names a key or a prefix, and not an object. */
const unchecked = (name: string): string =>
  `cannot check the plan against ${escapeForTerminal(bytesOf(name))}: ${DENIED}`;
const mayForbid = (definition: string): string =>
  `a rule of ${shown(definition)} may forbid the way back, and its resources are encrypted; correct them with kubectl edit, which checks that`;

/** The keys and prefixes that the steps must be checked against. */
class Needs {
  /** Only their existence matters. */
  readonly namespaces = new Set<string>();
  readonly definitions = new Set<string>();
  /** The definitions of the encrypted resources that the steps overwrite. */
  readonly hiddenDefinitions = new Set<string>();
  readonly volumes = new Set<string>();
  readonly contentPrefixes = new Set<string>();
  readonly ownedPrefixes = new Set<string>();
  readonly servicePrefixes = new Set<string>();

  add(step: Step): void {
    const { name, action, now } = step;
    if (action === "restore") this.#addRestoration(step);
    if (now === undefined) return;
    this.addVolume(volumeKey(name, now));
    if (action !== "delete") return;
    for (const prefix of contentPrefixes(name, now)) this.contentPrefixes.add(prefix);
    for (const prefix of ownedPrefixes(name, now)) this.ownedPrefixes.add(prefix);
  }

  addVolume(name: string | undefined): void {
    if (name !== undefined) this.volumes.add(name);
  }

  #addRestoration({ name, before, modRevision }: Step): void {
    const object = StoredObject.of(name, before?.value);
    if (object === undefined && !(before && isOpaqueObject(name, before.value))) return;
    const { root = "", namespace = "" } = locate(name) ?? {};
    const definition = definitionKey(name);
    if (namespace !== "") this.namespaces.add(namespaceKey(root, namespace));
    if (namespace !== "" || definition) this.namespaces.add(namespaceKey(root, "default"));
    if (object === undefined) {
      if (definition !== undefined && modRevision > 0) this.hiddenDefinitions.add(definition);
      return;
    }
    if (definition !== undefined) this.definitions.add(definition);
    if (object.is("Service")) this.servicePrefixes.add(`${root}services/specs/`);
    this.addVolume(volumeKey(name, object) ?? claimKey(name, object));
  }
}

/** Reads only what the steps need. What the user may not read stays unknown. */
export async function readRelatedObjects(
  cluster: Cluster,
  steps: readonly Step[],
): Promise<RelatedObjects & { readonly doubts: readonly string[] }> {
  const needs = new Needs();
  for (const step of steps.filter(isWrite)) needs.add(step);
  const dependents = await unlessDenied(readDependents(cluster, steps));
  for (const { volume } of [...(dependents?.values() ?? [])].flat()) needs.addVolume(volume);
  const [namespaces, definitions, hidden, volumes] = [
    await readObjects(cluster, needs.namespaces),
    await readObjects(cluster, needs.definitions),
    await readObjects(cluster, needs.hiddenDefinitions),
    await readObjects(cluster, needs.volumes),
  ];
  const services = await listObjects(cluster, needs.servicePrefixes);
  const owned = await listObjects(cluster, needs.ownedPrefixes);
  const denied = new Set([definitions, hidden, volumes, services].flatMap((it) => it.denied));
  const ruled = [...hidden.objects].filter(([, object]) => hasUpdateRule(object));
  const ownerless = [...owned.objects].filter(([, object]) => !object.isControlled);
  return {
    doubts: [
      ...(dependents ? [] : [DEPENDENTS_DENIED]),
      ...[...denied].map(unchecked),
      ...[...hidden.opaque, ...ruled.map(([name]) => name)].map(mayForbid),
    ],
    absent: new Set([namespaces, definitions, volumes].flatMap((it) => it.absent)),
    contents: await listNames(cluster, needs.contentPrefixes),
    ownerless: new Set([...owned.opaque, ...ownerless.map(([name]) => name)]),
    services: services.objects,
    volumes: volumes.objects,
    definitions: definitions.objects,
    dependents: dependents ?? new Map(),
  };
}

/** What a reading has found, by keys or prefixes. */
class Found {
  readonly objects = new Map<string, StoredObject>();
  readonly opaque: string[] = [];
  readonly absent: string[] = [];
  readonly denied: string[] = [];

  add(name: string, value: Uint8Array | undefined): void {
    const object = StoredObject.of(name, value);
    if (object !== undefined) this.objects.set(name, object);
    else (value === undefined ? this.absent : this.opaque).push(name);
  }
}

async function readObjects(cluster: Cluster, names: Iterable<string>): Promise<Found> {
  const found = new Found();
  for (const name of names) {
    const pairs = await unlessDenied(readKeys(cluster, [name]));
    if (pairs === undefined) found.denied.push(name);
    else found.add(name, pairs.get(name)?.value);
  }
  return found;
}

async function listObjects(cluster: Cluster, prefixes: Iterable<string>): Promise<Found> {
  const found = new Found();
  for (const prefix of prefixes) {
    const pairs = await unlessDenied(list(cluster, prefix, false));
    if (pairs === undefined) found.denied.push(prefix);
    for (const [name, value] of pairs ?? []) found.add(name, value);
  }
  return found;
}

async function listNames(cluster: Cluster, prefixes: Iterable<string>) {
  const contents = new Map<string, string[]>();
  for (const prefix of prefixes) {
    const names = (await unlessDenied(list(cluster, prefix, true)))?.map(([name]) => name);
    if (names !== undefined) contents.set(prefix, names);
  }
  return contents;
}
