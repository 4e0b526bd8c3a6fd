// SPDX-License-Identifier: Apache-2.0
//
// The garbage collector deletes all that a deleted object owns. Two kinds of dependent are then lost: an
// object that existed before its owner, and a claim, whose volume may be erased.

import type { KeyValue } from "../../api/gen/mvccpb.ts";
import { binaryString } from "../../base/binary-string.ts";
import { prefixRange } from "../../base/key-range.ts";
import {
  definitionKey,
  isEditable,
  locate,
  rootsWith,
  volumeKey,
} from "../../kubernetes/object-key.ts";
import { StoredObject } from "../../kubernetes/stored-object.ts";
import { clusterSource } from "../history/cluster-source.ts";
import { readKeys } from "./read-keys.ts";
import type { Step } from "./step.ts";
import type { Cluster } from "./undo-request.ts";

/** The values that are in memory at once. */
const BATCH_KEYS = 256;
/** These are encrypted in most clusters, and no controller of Kubernetes makes them the owner of a claim. */
const DATA_TYPES = ["secrets", "configmaps"];

/** An object that the garbage collector would delete with another, and that may not come back. */
export interface Dependent {
  readonly name: string;
  /** The UID of its direct owner, which may be a dependent itself. Undefined if encryption hides that. */
  readonly owner: string | undefined;
  /** Whether it has existed before the removed object. Otherwise it is a claim. */
  readonly isOlder: boolean;
  /** The key of a claim's volume; undefined if the claim is encrypted. */
  readonly volume: string | undefined;
}

/** By the key of an object that the plan removes. */
export type Dependents = ReadonlyMap<string, readonly Dependent[]>;

/** An object that may have got an owner since the first of the removed objects was created. */
export interface Candidate {
  readonly name: string;
  readonly createRevision: number;
  /** Undefined if it is encrypted. */
  readonly uid: string | undefined;
  readonly owners: readonly string[];
  readonly volume: string | undefined;
}

/** Whether a step ends the present object, so that the garbage collector deletes its dependents. */
export function removesObject({ name, action, before, now, isOpaque }: Step): boolean {
  if (isOpaque) return action === "delete" && !DATA_TYPES.includes(locate(name)?.type ?? "");
  if (now === undefined || now.isTerminating) return false;
  if (action !== "restore") return action === "delete";
  return StoredObject.of(name, before?.value)?.metadata.uid !== now.metadata.uid;
}

export const isClaim = (name: string): boolean => locate(name)?.type === "persistentvolumeclaims";

/** Lists the keys of the cluster, but reads only the values that were written after a removed object's creation. */
export async function readDependents(
  cluster: Cluster,
  steps: readonly Step[],
): Promise<Dependents> {
  const removed = new Set(steps.filter(removesObject).map(({ name }) => name));
  const wanted = await keysWrittenSince(cluster, removed);
  const candidates: Candidate[] = [];
  for (let at = 0; at < wanted.length; at += BATCH_KEYS)
    candidates.push(...candidatesOf(await readKeys(cluster, wanted.slice(at, at + BATCH_KEYS))));
  return dependentsAmong(candidates, removed);
}

async function keysWrittenSince(
  { client, patienceMs }: Cluster,
  removed: ReadonlySet<string>,
): Promise<string[]> {
  const places = [...removed].flatMap((name) => locate(name) ?? []);
  // An owner in a namespace has its dependents there.
  const scopes = new Set(places.map((it) => (it.type === "namespaces" ? "" : it.namespace)));
  const isInScope = (name: string): boolean =>
    isEditable(name) && (scopes.has("") || scopes.has(locate(name)?.namespace ?? ""));
  const written = new Map<string, number>();
  let since = Number.POSITIVE_INFINITY;
  const note = ({ key, createRevision, modRevision }: KeyValue): void => {
    const name = binaryString(key);
    if (removed.has(name)) since = Math.min(since, createRevision);
    if (isInScope(name)) written.set(name, modRevision);
  };
  for (const root of new Set(places.flatMap((place) => rootsWith(place.root)))) {
    const range = prefixRange(root);
    const source = await clusterSource({ client, patienceMs, range, revision: 0 });
    for await (const kvs of source.pieces(range, true)) kvs.forEach(note);
  }
  return [...written].flatMap(([name, revision]) => (revision >= since ? name : []));
}

/** Terminating objects are lost anyway. */
export function candidatesOf(pairs: ReadonlyMap<string, KeyValue>): Candidate[] {
  return [...pairs].flatMap(([name, { value, createRevision }]) => {
    const object = StoredObject.of(name, value);
    if (object?.isTerminating) return [];
    const volume = object && volumeKey(name, object);
    return {
      name,
      createRevision,
      uid: object?.metadata.uid,
      owners: object?.owners ?? [],
      volume,
    };
  });
}

/** @param removed keys among the candidates */
export function dependentsAmong(
  candidates: readonly Candidate[],
  removed: ReadonlySet<string>,
): Dependents {
  const links = candidates.flatMap((each) => each.owners.map((uid) => ({ uid, each })));
  const byOwner = Map.groupBy(links, ({ uid }) => uid);
  const byNamespace = (some: readonly Candidate[]) =>
    Map.groupBy(some, ({ name }) => locate(name)?.namespace);
  const claims = byNamespace(candidates.filter(({ name }) => isClaim(name)));
  // Helm's records have no owners.
  const encrypted = byNamespace(
    candidates.filter(({ name, uid }) => !uid && !name.includes("/sh.helm.release.")),
  );
  const dependents = new Map<string, Dependent[]>();
  for (const root of candidates.filter(({ name }) => removed.has(name))) {
    const { namespace } = locate(root.name) ?? {};
    dependents.set(root.name, [
      ...knownDependents(root, byOwner),
      ...possibleClaims(root, claims.get(namespace) ?? []),
      ...possibleAdoptions(root, encrypted.get(namespace) ?? []),
    ]);
  }
  return dependents;
}

function knownDependents(
  root: Candidate,
  byOwner: ReadonlyMap<string, readonly { readonly each: Candidate }[]>,
): Dependent[] {
  const found: Dependent[] = [];
  const owners = new Set(root.uid === undefined ? [] : [root.uid]);
  for (const owner of owners)
    for (const { each } of byOwner.get(owner) ?? []) {
      const { name, volume } = each;
      const isOlder = each.createRevision < root.createRevision;
      if (isOlder || volume !== undefined) found.push({ name, owner, isOlder, volume });
      if (!isOlder) owners.add(each.uid ?? owner);
    }
  return found;
}

/** Encryption hides the owners of a claim, or the UID of the removed object. */
function possibleClaims(root: Candidate, claims: readonly Candidate[]): Dependent[] {
  return claims
    .filter(({ uid, owners, volume }) => !uid || (!root.uid && owners.length > 0 && volume))
    .filter(({ name }) => name !== root.name)
    .map(({ name, volume }) => ({ name, owner: undefined, isOlder: false, volume }));
}

/** Operators take over Secrets for their custom resources, and Kubernetes' own controllers do not. */
function possibleAdoptions(root: Candidate, encrypted: readonly Candidate[]): Dependent[] {
  if (root.uid === undefined || definitionKey(root.name) === undefined) return [];
  return encrypted
    .filter(({ createRevision }) => createRevision < root.createRevision)
    .map(({ name }) => ({ name, owner: undefined, isOlder: true, volume: undefined }));
}
