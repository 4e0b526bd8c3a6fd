// SPDX-License-Identifier: Apache-2.0
//
// The first step of an undo: everything that its plan depends on.

import { LeaseService } from "../../api/gen/etcdserverpb.ts";
import { binaryString } from "../../base/binary-string.ts";
import { copyBytes, equalBytes } from "../../base/bytes.ts";
import { behind } from "../../base/key-range.ts";
import { RpcError, withinRateLimits } from "../../client/index.ts";
import { presentObject } from "../../kubernetes/stored-object.ts";
import { clusterSource } from "../history/cluster-source.ts";
import { eachPair } from "../history/key-source.ts";
import { type PrefixHistory, prefixHistory } from "./prefix-history.ts";
import { hasExpired } from "./restore-key.ts";
import { leaseToRestore, type PresentKey, type UndoFacts } from "./undo-plan.ts";
import { type Cluster, callOptions, type UndoRequest, type UndoSources } from "./undo-request.ts";

/** More leases than this are looked up with one list, since each takes a round trip. */
export const SINGLE_LEASES_MAX = 32;

export async function readUndo(
  request: UndoRequest,
  sources: UndoSources,
): Promise<UndoFacts & PrefixHistory> {
  const history = await prefixHistory(request, sources);
  const present = await presentKeys(request, sources, history);
  const leases = new Set<bigint>();
  for (const [name, change] of history.changes.keys)
    if (change.isSelected) leases.add(leaseToRestore(change, present.get(name)));
  leases.delete(0n);
  return { ...history, present, expiredLeases: await expiredAmong(sources, [...leases]) };
}

/** The keys that exist now, and have changed since the target. */
async function presentKeys(
  { range, selection }: UndoRequest,
  { client, patienceMs }: Cluster,
  { changes, targetRevision }: PrefixHistory,
): Promise<Map<string, PresentKey>> {
  const present = new Map<string, PresentKey>();
  const source = await clusterSource({ client, patienceMs, range, revision: 0 });
  let rest = range;
  // The client does not repeat streams by itself.
  await withinRateLimits({}, async () => {
    for await (const { key, value, createRevision, modRevision, lease } of eachPair(source, rest)) {
      rest = { ...range, key: behind(key) };
      const name = binaryString(key);
      // A pattern that applies to an unchanged key is not mistyped.
      const isSelected = selection.has(name);
      const change = changes.keys.get(name);
      if (change === undefined && modRevision <= targetRevision) continue;
      const hasEarlierValue =
        change?.before !== undefined && equalBytes(value, change.before.value);
      const wanted = isSelected && change ? copyBytes(value) : undefined;
      const { now: object, isOpaque } = presentObject(name, wanted);
      present.set(name, {
        createRevision,
        modRevision,
        lease,
        hasEarlierValue,
        isSelected,
        object,
        isOpaque,
      });
    }
  });
  return present;
}

export async function expiredAmong(
  cluster: Cluster,
  leases: readonly bigint[],
): Promise<Set<bigint>> {
  const alive = leases.length > SINGLE_LEASES_MAX ? await allLeases(cluster) : undefined;
  if (alive !== undefined) return new Set(leases.filter((lease) => !alive.has(lease)));
  const expired = new Set<bigint>();
  for (const lease of leases)
    if (await hasExpired(cluster.client, lease, callOptions(cluster))) expired.add(lease);
  return expired;
}

/** Undefined if this user may not list them, or if the list is too long. */
async function allLeases(cluster: Cluster): Promise<Set<bigint> | undefined> {
  const options = { ...callOptions(cluster), repeatable: true, isOptional: true };
  try {
    const { leases } = await cluster.client.call(LeaseService.leaseLeases, {}, options);
    return new Set(leases.map(({ ID }) => ID));
  } catch (error) {
    if (error instanceof RpcError) return undefined;
    throw error;
  }
}
