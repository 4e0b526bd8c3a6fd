// SPDX-License-Identifier: Apache-2.0
//
// The garbage collector deletes all that a deleted object owns, also what existed before that object.

import { binaryString } from "../../base/binary-string.ts";
import { prefixRange } from "../../base/key-range.ts";
import { definitionKey, isEditable, locate, rootsWith } from "../../kubernetes/object-key.ts";
import { StoredObject } from "../../kubernetes/stored-object.ts";
import { clusterSource } from "../history/cluster-source.ts";
import { type Adoption, type RelatedObjects, removesObject } from "./plan-objects.ts";
import { readKeys } from "./read-back.ts";
import type { Step } from "./undo-plan.ts";
import type { Cluster } from "./undo-request.ts";

/** The values that are in memory at once. */
const BATCH_KEYS = 256;

/** An object that may have got an owner since the first of the removed objects was created. */
export interface Candidate {
  readonly name: string;
  readonly createRevision: number;
  /** Undefined if it is encrypted. */
  readonly object: { readonly uid: string; readonly owners: readonly string[] } | undefined;
}

/** Lists the keys of the cluster, but reads only the values that were written after a removed object's creation. */
export async function readAdoptions(
  cluster: Cluster,
  steps: readonly Step[],
): Promise<RelatedObjects["adopted"]> {
  const removed = steps.filter(removesObject);
  const roots = new Set(removed.flatMap(({ name }) => rootsWith(locate(name)?.root ?? "")));
  // An owner in a namespace has its dependents there.
  const scopes = new Set(
    removed.map(({ name, now }) => (now?.is("Namespace") ? "" : locate(name)?.namespace)),
  );
  const names = new Set(removed.map(({ name }) => name));
  const written = new Map<string, number>();
  let since = Number.POSITIVE_INFINITY;
  for (const root of roots) {
    const [{ client, patienceMs }, range] = [cluster, prefixRange(root)];
    const source = await clusterSource({ client, patienceMs, range, revision: 0 });
    for await (const kvs of source.pieces(range, true))
      for (const { key, createRevision, modRevision } of kvs) {
        const name = binaryString(key);
        if (names.has(name)) since = Math.min(since, createRevision);
        if (isEditable(name) && (scopes.has("") || scopes.has(locate(name)?.namespace)))
          written.set(name, modRevision);
      }
  }
  const wanted = [...written].flatMap(([name, revision]) => (revision >= since ? name : []));
  const candidates: Candidate[] = [];
  for (let at = 0; at < wanted.length; at += BATCH_KEYS) {
    const pairs = await readKeys(cluster, wanted.slice(at, at + BATCH_KEYS));
    for (const [name, { value, createRevision }] of pairs) {
      const found = StoredObject.of(name, value);
      const object = found && { uid: found.metadata.uid, owners: found.owners };
      if (!found?.isTerminating) candidates.push({ name, createRevision, object });
    }
  }
  return adoptionsAmong(candidates, names);
}

/** @param removed keys among the candidates */
export function adoptionsAmong(
  candidates: readonly Candidate[],
  removed: ReadonlySet<string>,
): RelatedObjects["adopted"] {
  const links = candidates.flatMap(
    (each) => each.object?.owners.map((uid) => ({ uid, each })) ?? [],
  );
  const byOwner = Map.groupBy(links, ({ uid }) => uid);
  // Helm's records have no owners.
  const encrypted = Map.groupBy(
    candidates.filter(({ name, object }) => !object && !name.includes("/sh.helm.release.")),
    ({ name }) => locate(name)?.namespace,
  );
  const adopted = new Map<string, Adoption[]>();
  for (const { name, createRevision, object } of candidates) {
    if (object === undefined || !removed.has(name)) continue;
    const older: Adoption[] = [];
    const owners = new Set([object.uid]);
    for (const owner of owners)
      for (const { each } of byOwner.get(owner) ?? []) {
        if (each.createRevision < createRevision) older.push({ name: each.name, owner });
        else owners.add(each.object?.uid ?? owner);
      }
    // Operators take over Secrets for their custom resources, and Kubernetes' own controllers do not.
    for (const each of (definitionKey(name) && encrypted.get(locate(name)?.namespace)) || [])
      if (each.createRevision < createRevision) older.push({ name: each.name, owner: undefined });
    adopted.set(name, older);
  }
  return adopted;
}
