// SPDX-License-Identifier: Apache-2.0
//
// What the cluster has around the objects of a plan.

import { KVService } from "../../api/gen/etcdserverpb.ts";
import { rpcErrors } from "../../api/rpc-errors.ts";
import { binaryString, bytesOf } from "../../base/binary-string.ts";
import { decodeBytes } from "../../base/byte-text.ts";
import { copyBytes } from "../../base/bytes.ts";
import { prefixRange } from "../../base/key-range.ts";
import { escapeForTerminal } from "../../base/terminal-text.ts";
import { isRpcError } from "../../client/index.ts";
import { definitionKey, locate } from "../../kubernetes/object-key.ts";
import { isOpaqueObject, StoredObject } from "../../kubernetes/stored-object.ts";
import { hasUpdateRule } from "../../kubernetes/update-rules.ts";
import { clusterSource } from "../history/cluster-source.ts";
import {
  contentPrefixes,
  namespaceKey,
  ownedPrefixes,
  type RelatedObjects,
  volumeKey,
} from "./plan-objects.ts";
import { readAdoptions } from "./read-adoptions.ts";
import { isWrite, type Step } from "./undo-plan.ts";
import { type Cluster, callOptions } from "./undo-request.ts";

const DENIED = "permission denied; repeat this as a user who may read all keys";
const DEPENDENTS_DENIED = `cannot check which other objects Kubernetes would delete: ${DENIED}`;

const unchecked = (name: string): string =>
  `cannot check the plan against ${escapeForTerminal(bytesOf(name))}: ${DENIED}`;
const mayForbid = (definition: string): string =>
  `a rule of ${escapeForTerminal(bytesOf(definition))} may forbid the way back, and its resources are encrypted; correct them with kubectl edit, which checks that`;

/** The keys and prefixes that the steps must be checked against. */
function neededBy(steps: readonly Step[]) {
  const [probed, listed, serviceLists] = [new Set<string>(), new Set<string>(), new Set<string>()];
  const [owned, defined, claimed] = [[] as string[], new Set<string>(), new Set<string>()];
  /** The definitions of the encrypted resources that the steps overwrite. */
  const hidden = new Set<string>();
  for (const { name, action, before, now, modRevision } of steps.filter(isWrite)) {
    const object = action === "restore" ? StoredObject.of(name, before?.value) : now;
    const { root = "", namespace = "" } = locate(name) ?? {};
    const isOpaque = action === "restore" && before && isOpaqueObject(name, before.value);
    if (namespace !== "" && action === "restore" && (object || isOpaque))
      probed.add(namespaceKey(root, namespace)).add(namespaceKey(root, "default"));
    const definition = definitionKey(name);
    if (definition !== undefined && isOpaque && modRevision > 0) hidden.add(definition);
    if (object === undefined) continue;
    if (action === "delete") {
      for (const prefix of contentPrefixes(name, object)) listed.add(prefix);
      owned.push(...ownedPrefixes(name, object));
      continue;
    }
    if (definition !== undefined) {
      defined.add(definition);
      probed.add(namespaceKey(root, "default"));
    }
    if (object.is("Service")) serviceLists.add(`${root}services/specs/`);
    const volume = volumeKey(root, object);
    if (volume !== undefined) claimed.add(volume);
  }
  return { probed, listed, serviceLists, owned, defined, claimed, hidden };
}

/** Reads only what the steps need. What the user may not read stays unknown. */
export async function readRelatedObjects(
  cluster: Cluster,
  steps: readonly Step[],
): Promise<RelatedObjects & { readonly doubts: readonly string[] }> {
  const { probed, listed, serviceLists, owned, defined, claimed, hidden } = neededBy(steps);
  const adopted = await unlessDenied(readAdoptions(cluster, steps));
  const found = {
    doubts: adopted ? [] : [DEPENDENTS_DENIED],
    absent: new Set<string>(),
    contents: new Map<string, string[]>(),
    ownerless: await ownerlessUnder(cluster, owned),
    services: new Map<string, StoredObject>(),
    volumes: new Map<string, StoredObject>(),
    definitions: new Map<string, StoredObject>(),
    adopted: adopted ?? new Map(),
  };
  for (const name of new Set([...defined, ...hidden, ...claimed])) {
    const pairs = (await unlessDenied(get(cluster, name, false)))?.kvs;
    const object = StoredObject.of(name, pairs?.[0] && copyBytes(pairs[0].value));
    if (pairs === undefined) found.doubts.push(unchecked(name));
    if (hidden.has(name) && pairs?.length && (object === undefined || hasUpdateRule(object)))
      found.doubts.push(mayForbid(name));
    if (!defined.has(name) && !claimed.has(name)) continue;
    if (pairs?.length === 0) found.absent.add(name);
    if (object !== undefined)
      (defined.has(name) ? found.definitions : found.volumes).set(name, object);
  }
  for (const name of probed)
    if ((await unlessDenied(get(cluster, name, true)))?.count === 0) found.absent.add(name);
  for (const prefix of listed) {
    const pairs = await unlessDenied(list(cluster, prefix, true));
    if (pairs !== undefined)
      found.contents.set(
        prefix,
        pairs.map(([name]) => name),
      );
  }
  for (const prefix of serviceLists) {
    const pairs = await unlessDenied(list(cluster, prefix, false));
    if (pairs === undefined) found.doubts.push(unchecked(prefix));
    for (const [name, value] of pairs ?? []) {
      const service = StoredObject.of(name, value);
      if (service !== undefined) found.services.set(name, service);
    }
  }
  return found;
}

async function ownerlessUnder(cluster: Cluster, prefixes: readonly string[]): Promise<Set<string>> {
  const names = new Set<string>();
  for (const prefix of prefixes)
    for (const [name, value] of (await unlessDenied(list(cluster, prefix, false))) ?? [])
      if (!StoredObject.of(name, value)?.isControlled) names.add(name);
  return names;
}

function get(cluster: Cluster, name: string, countOnly: boolean) {
  const options = { ...callOptions(cluster), repeatable: true, isOptional: true };
  return cluster.client.call(KVService.range, { key: bytesOf(name), countOnly }, options);
}

async function* pairsUnder({ client, patienceMs }: Cluster, prefix: string, namesOnly: boolean) {
  const range = prefixRange(decodeBytes(bytesOf(prefix)));
  const source = await clusterSource({ client, patienceMs, range, revision: 0 });
  for await (const kvs of source.pieces(range, namesOnly)) yield* kvs;
}

export async function list(cluster: Cluster, prefix: string, namesOnly: boolean) {
  const pairs: [string, Uint8Array][] = [];
  for await (const { key, value } of pairsUnder(cluster, prefix, namesOnly))
    pairs.push([binaryString(key), copyBytes(value)]);
  return pairs;
}

/** The pairs under a prefix that were created before a revision. Those that the user may not read count as one. */
export async function* olderPairs(cluster: Cluster, prefix: string, revision: number) {
  try {
    for await (const { key, value, createRevision } of pairsUnder(cluster, prefix, false))
      if (createRevision < revision) yield [binaryString(key), value] as const;
  } catch (error) {
    if (!isRpcError(error, rpcErrors.permissionDenied)) throw error;
    yield [prefix, new Uint8Array()] as const;
  }
}

function unlessDenied<T>(work: Promise<T>): Promise<T | undefined> {
  return work.catch((error: unknown) => {
    if (isRpcError(error, rpcErrors.permissionDenied)) return undefined;
    throw error;
  });
}
